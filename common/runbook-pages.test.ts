import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runbookHtml } from './runbook-html.ts';
import { readRunbookPages } from './runbook-pages.ts';

describe('the Markdown of a runbook', () => {
  const rows: readonly [markdown: string, html: string][] = [
    ['## What to do\n\nOne\ntwo.\n', '<h2>What to do</h2>\n<p>One\ntwo.</p>'],
    ['`a > **b**` **c** <i>', '<p><code>a &gt; **b**</code> <strong>c</strong> &#60;i&#62;</p>'],
    [
      '1. a\n   b\n   - c\n     d\n2. e',
      '<ol>\n<li>a\nb<ul>\n<li>c\nd</li>\n</ul>\n</li>\n<li>e</li>\n</ol>',
    ],
    ['[in its pod](README.md)', '<p><a href="README.md">in its pod</a></p>'],
    ['<div>\n<b>a</b></div>', '<p>&#60;div&#62;\n&#60;b&#62;a&#60;/b&#62;&#60;/div&#62;</p>'],
    [
      '[a](https://a.test) <https://a.test> ![a](a.md)',
      '<p>[a](https://a.test) &#60;https://a.test&#62; ![a](a.md)</p>',
    ],
    ['[TrafficMonitorsDown](README.md)', '<p><a href="README.md">TrafficMonitorsDown</a></p>'],
    ['[errors.md](../errors.md#x)', '<p><code>docs/errors.md</code></p>'],
    ['[rules](../../helm/a.yaml)', '<p>rules (<code>helm/a.yaml</code>)</p>'],
    [
      'TrafficMonitorsDown, TrafficMonitorGroup',
      '<p><a href="TrafficMonitorsDown.md">TrafficMonitorsDown</a>, TrafficMonitorGroup</p>',
    ],
  ];
  for (const [markdown, html] of rows)
    it(JSON.stringify(markdown), () =>
      assert.equal(runbookHtml(markdown, new Set(['TrafficMonitorsDown'])), html),
    );
});

describe('the runbook pages', () => {
  it('use only Markdown that can be converted', async () => {
    for (const [route, html] of await readRunbookPages()) {
      const text = html.slice(html.indexOf('<main>')).replace(/<code>[^<]*<\/code>/g, 'code');
      assert.doesNotMatch(text, /`|\*|\]\(|(^|<p>|<li>) *([#|-]|\d+\. |&#62;)|<p> /m, route);
    }
  });

  it('link only to each other, and the index links to all', async () => {
    const pages = await readRunbookPages();
    const linksOf = (html = ''): string[] =>
      [...html.matchAll(/href="([^"]*)"/g)].map(([, target]) => `/runbooks/${target}`);
    for (const [route, html] of pages)
      for (const link of linksOf(html)) assert.ok(pages.has(link), `${route}: ${link}`);
    assert.deepEqual(
      linksOf(pages.get('/runbooks/')).sort(),
      [...pages.keys()].filter((route) => route.includes('TrafficMonitor')),
      'list each runbook once in docs/runbooks/README.md',
    );
  });
});
