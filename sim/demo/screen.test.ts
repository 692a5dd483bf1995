import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { keysIn } from './controls.ts';
import { type Panel, panelRows, Screen } from './screen.ts';

const panel: Panel = {
  address: 'http://127.0.0.1:8080/',
  isPaused: true,
  now: 'cachegroup madrid fails: all of its 5 caches are down',
  details: [['Look', 'Caches tab: its caches are down; Events shows one incident']],
  keys: ['p resume', 'n next step', 'k kill a group', 'b bring it back', 'q quit'],
};

function fakeOutput(isTTY: boolean) {
  const writes: string[] = [];
  const write = (text: string) => writes.push(text);
  return Object.assign(new EventEmitter(), { isTTY, columns: 80, rows: 24, writes, write });
}

test('the panel fits every window, and keeps the address, the pause and the keys down to 30 by 6', () => {
  for (const width of [1, 9, 25, 30, 40, 79, 200]) {
    for (const height of [1, 2, 6, 22]) {
      const rows = panelRows(panel, width, height);
      assert.ok(rows.length <= height && rows.every((row) => row.length <= width), rows.join('\n'));
      if (width < 30 || height < 6) continue;
      for (const text of [panel.address, 'PAUSED', ...panel.keys])
        assert.ok(rows.join('\n').includes(text), `${text} in ${width} by ${height}`);
    }
  }
});

test('on a terminal, the panel is redrawn after a line or a resize, and leaves nothing behind', () => {
  const output = fakeOutput(true);
  const screen = new Screen(output, 'xterm');
  screen.show(panel);
  screen.show({ ...panel });
  screen.print('a line');
  output.columns = 40;
  output.emit('resize');
  screen.show(null);
  const [first = '', afterLine, afterResize = '', last, ...more] = output.writes;
  const erase = '\r \x1b[J\r';
  assert.ok(first.endsWith('q quit\x1b[5A\r'), first);
  assert.equal(afterLine, `${erase}a line\n${first}`);
  assert.ok(afterResize.startsWith(erase) && afterResize.endsWith('q quit\x1b[8A\r'), afterResize);
  assert.deepEqual([last, more], [erase, []]);
});

test('a pipe and a dumb terminal get only plain lines', () => {
  for (const [output, term] of [
    [fakeOutput(false), 'xterm'],
    [fakeOutput(true), 'dumb'],
  ] as const) {
    const screen = new Screen(output, term);
    screen.show(panel);
    screen.print('a line', 'label ');
    assert.deepEqual(output.writes, ['label a line\n']);
  }
});

test('quick key presses count, but not arrow keys or pasted text', () => {
  const known = { n: () => {}, b: () => {} };
  const pressed = ['nN', '\x1b[B', 'banana', 'x\x03'].map((input) => keysIn(input, known));
  assert.deepEqual(pressed, [['n', 'n'], [], [], ['\x03']]);
});
