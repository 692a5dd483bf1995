/** The Reach view: a matrix of which group reaches which other group and which cachegroup. */

import { byId, element, replaceChanged, setText } from './dom.ts';
import { count, plural } from './format.ts';
import { pollingsOf } from './groups.ts';
import { Reader } from './monitor-api.ts';
import { initialState, writeState } from './page-state.ts';
import { type ReachRow, reachRows } from './reach.ts';
import type { MonitorGroups, PageState, Reach, ReachMatrix } from './types.ts';

/** The number of cachegroups at first, and of those that "Show more" adds. */
const ROWS = 100;

/** With more groups, their names are turned upright. */
const MAX_LEVEL_NAMES = 4;

const cellWords: Record<Reach, { sign: string; word: string }> = {
  yes: { sign: '✓', word: 'reaches it' },
  partly: { sign: '½', word: 'reaches it partly' },
  no: { sign: '✕', word: 'does not reach it' },
  unknown: { sign: '?', word: 'unknown' },
};

export class ReachView {
  readonly #groups;
  readonly #reader = new Reader<ReachMatrix>({
    route: 'api/reach',
    everyMs: 3000,
    show: (matrix) => {
      this.#matrix = matrix;
      this.#draw();
    },
  });
  #matrix: ReachMatrix | null = null;
  #state = initialState;
  #limit = ROWS;

  constructor(groups: () => MonitorGroups | null) {
    this.#groups = groups;
    byId('reach-more').addEventListener('click', () => {
      this.#limit += ROWS;
      this.#draw();
    });
  }

  filter(state: PageState) {
    this.#state = state;
    this.#reader.follow(state.view === 'reach');
    if (state.view === 'reach') this.#draw();
    else this.#limit = ROWS;
  }

  #draw() {
    const matrix = this.#matrix;
    if (matrix === null) return;
    const { groups } = matrix;
    const others = reachRows(matrix, 'groups', this.#state.cachegroupText);
    const cachegroups = reachRows(matrix, 'cachegroups', this.#state.cachegroupText);
    const pollings = pollingsOf(this.#groups());
    const isShown = others.length + cachegroups.length > 0;
    byId('reach').hidden = !isShown;
    byId('reach').classList.toggle('upright', groups.length > MAX_LEVEL_NAMES);
    byId('reach-empty').hidden = isShown;
    setText(
      byId('reach-empty'),
      groups.length === 0
        ? 'This monitor has no groups. The details of a cache show what its peers report.'
        : 'Nothing matches.',
    );
    const problems = [...others, ...cachegroups].filter(({ problem }) => problem !== '').length;
    setText(byId('reach-count'), `${plural(problems, 'row')} with a failing path`);
    replaceChanged(byId('reach-head'), [
      element('th', { scope: 'col' }, 'Target'),
      ...groups.map(({ name, isHeard }) =>
        element(
          'th',
          { scope: 'col', class: 'from' },
          element(
            'span',
            {},
            element('small', {}, 'from '),
            name,
            ...(isHeard ? [] : [element('small', {}, ' no news')]),
          ),
        ),
      ),
      element('th', { scope: 'col', class: 'wide' }, 'Problem'),
    ]);
    const section = (id: string, title: string, rows: readonly Element[]) => {
      const head = element('tr', {}, element('th', { scope: 'rowgroup', colspan: groups.length + 2 }, title));
      replaceChanged(byId(id), rows.length === 0 ? [] : [head, ...rows]);
    };
    section(
      'reach-groups',
      'Groups of monitors',
      others.map((row) => rowOf(row, writeState({ view: 'groups' }), [])),
    );
    section(
      'reach-cachegroups',
      'Cachegroups',
      cachegroups.slice(0, this.#limit).map((row) => {
        const pollers = pollings.get(row.name)?.groups ?? [];
        return rowOf(
          row,
          writeState({ cachegroup: row.name }),
          groups.map(({ name }) => pollers.includes(name)),
        );
      }),
    );
    byId('reach-more').hidden = cachegroups.length <= this.#limit;
    setText(byId('reach-more'), `Show more (${count(cachegroups.length - this.#limit)} left)`);
  }
}

/** @param isPoller for each column, whether that group polls the cachegroup */
const rowOf = ({ name, cells, problem }: ReachRow, href: string, isPoller: readonly boolean[]) =>
  element(
    'tr',
    {},
    element('th', { scope: 'row' }, element('a', { href }, name)),
    ...cells.map((reach, column) =>
      reach === null ? element('td') : cellOf(reach, isPoller[column] === true),
    ),
    element('td', { class: 'wide why' }, problem),
  );

function cellOf(reach: Reach, isPoller: boolean) {
  const { sign, word } = cellWords[reach];
  const label = isPoller ? `${word}, and polls it` : word;
  const attributes = {
    class: 'cell',
    'data-reach': reach,
    'data-polls': isPoller,
    role: 'img',
    'aria-label': label,
    title: label,
  };
  return element('td', {}, element('span', attributes, sign));
}
