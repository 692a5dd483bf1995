import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from 'js-yaml';
import { parseStatuses, passesStatus } from '../../common/snapshot/service-statuses.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import { codeIn } from './markdown.ts';

const RECIPE = 'docs/guides/nginx-varnish-squid.md';

const recipe = Array.from(
  readProjectFile(RECIPE).matchAll(/^\| `([a-z.]+)` \| `([^`]+)` \|/gm),
  ([, name, value]) => `${name}: ${value}`,
);

/** Returns the parameters of a page's CDN file. A comment marks one that the page adds on purpose. */
function profileIn(page: string): readonly string[] {
  const block = /^profiles:\n(?: .*\n)+/m.exec(readProjectFile(page))?.[0] ?? '';
  const { profiles } = load(block.replace(/^.* # .*\n/gm, '')) as { profiles: { default: object } };
  return Object.entries(profiles.default).map(([name, value]) => `${name}: ${value}`);
}

interface Example {
  readonly cachegroups: Readonly<
    Record<
      string,
      {
        readonly latitude?: number;
        readonly longitude?: number;
        readonly caches: Readonly<Record<string, { readonly status?: string }>>;
      }
    >
  >;
}

const exampleIn = (page: string): Example =>
  load(
    codeIn(page, readProjectFile(page)).fences.find(({ text }) => text.startsWith('name: '))?.text ?? '',
  ) as Example;

for (const page of ['README.md', 'docs/guides/cdn-file.md', 'docs/guides/cdn-file-in-production.md']) {
  test(`${page} has the profile of ${RECIPE}`, () => assert.deepEqual(profileIn(page), recipe));

  test(`the default minimum lets a threshold take a cache in ${page} down`, () => {
    const caches = Object.values(exampleIn(page).cachegroups).flatMap(({ caches }) => Object.values(caches));
    assert.ok(caches.filter(({ status }) => status === undefined).length >= 2);
  });

  test(`the health locations of nginx, Varnish and Squid pass the profile in ${page}`, () => {
    const wanted = /^ +health\.service\.status: ([^#\n]+)/m.exec(readProjectFile(page))?.[1] ?? '';
    const answers = [...readProjectFile(RECIPE).matchAll(/(?:return |synth\(|deny_info )(\d{3})/g)];
    assert.equal(answers.length, 3);
    for (const [line, status] of answers)
      assert.ok(passesStatus(parseStatuses(wanted), Number(status)), line);
  });

  test(`the cachegroups in ${page} have a place on the map`, () => {
    for (const [name, { latitude, longitude }] of Object.entries(exampleIn(page).cachegroups))
      assert.ok(latitude !== undefined && longitude !== undefined, name);
  });
}

test('the tutorial has a part of that profile', () => {
  for (const parameter of profileIn('docs/get-started/tutorial.md'))
    assert.ok(recipe.includes(parameter), parameter);
});
