import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runbookHtml } from './runbook-html.ts';
import { readRunbooks } from './runbook-pages.ts';

describe('the Markdown of a runbook', () => {
  const rows: readonly [markdown: string, html: string][] = [
    ['## What to do\n\nOne\ntwo.\n', '<h2 id="what-to-do">What to do</h2>\n<p>One\ntwo.</p>'],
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
    ['[a](../concepts/sites.md#b)', '<p><a href="concepts-sites.md#b">a</a></p>'],
    ['[a](#b) ![c](../pictures/d.svg)', '<p><a href="#b">a</a> c</p>'],
    ['[a](javascript:b.md) https://a.test', '<p>[a](javascript:b.md) https://a.test</p>'],
    ['<!-- a -->\nb', '<p>b</p>'],
    ['[rules](../../helm/a.yaml)', '<p>rules (<code>helm/a.yaml</code>)</p>'],
    [
      'TrafficMonitorsDown, TrafficMonitorGroup',
      '<p><a href="TrafficMonitorsDown.md">TrafficMonitorsDown</a>, TrafficMonitorGroup</p>',
    ],
  ];
  for (const [markdown, html] of rows)
    it(JSON.stringify(markdown), () =>
      assert.equal(runbookHtml('docs/runbooks/A.md', markdown, new Set(['TrafficMonitorsDown'])), html),
    );
});

describe('the served pages', async () => {
  const pages = new Map<string, string>();
  for (const [route, page] of await readRunbooks()) pages.set(route, await page.html());
  const linksOf = (route: string): URL[] =>
    [...(pages.get(route) ?? '').matchAll(/href="([^"]*)"/g)].map(
      ([, link = '']) => new URL(link, `http://monitor.test${route}`),
    );
  const runbooks = [...pages.keys()].filter((route) => route.includes('TrafficMonitor'));

  it('of runbooks use only Markdown that can be converted, and lose no link', () => {
    for (const route of ['/runbooks/', ...runbooks]) {
      const html = pages.get(route) ?? '';
      const text = html.slice(html.indexOf('<main>')).replace(/<code>[^<]*<\/code>/g, 'code');
      assert.doesNotMatch(text, /`|\*|\]\(|(^|<p>|<li>) *([#|-]|\d+\. |&#62;)|<p> /m, route);
      assert.doesNotMatch(html, /<code>(docs|helm)\//, route);
    }
  });

  it('link only to each other, and to headings that exist', () => {
    for (const route of pages.keys()) {
      for (const { pathname, hash } of linksOf(route)) {
        const wanted = hash === '' ? '<main>' : ` id="${decodeURIComponent(hash.slice(1))}"`;
        assert.ok(pages.get(pathname)?.includes(wanted), `${route}: ${pathname}${hash}`);
      }
    }
  });

  it('have an index that links to all runbooks', () => {
    const listed = linksOf('/runbooks/').map(({ pathname }) => pathname);
    assert.deepEqual(
      listed.filter((route) => runbooks.includes(route)).sort(),
      runbooks,
      'list each runbook once in docs/runbooks/README.md',
    );
  });
});
