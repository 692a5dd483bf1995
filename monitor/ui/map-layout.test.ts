import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  type Box,
  centreOf,
  dotSize,
  Floor,
  fit,
  isInside,
  onScreen,
  type Point,
  wayBetween,
  zoomed,
} from './page/map-layout.ts';

const [desktop, phone] = [
  { width: 1000, height: 480 },
  { width: 390, height: 240 },
];

const overlap = (a: Box, b: Box) => Math.abs(a.x - b.x) < a.width && Math.abs(a.y - b.y) < a.height;

describe('the middle of the map', () => {
  for (const [what, longitudes, centre] of [
    ['the whole world', [-118, -74, 0, 72, 139, 174], 0],
    ['one city', [-122.3], 0],
    ['the Pacific', [139, 174, -157, -118], 150],
    ['Fiji, on both sides of the date line', [178, -179.9], 150],
  ] as const)
    it(`is at ${centre} degrees for ${what}`, () => assert.equal(centreOf(longitudes), centre));
});

describe('a line between two places', () => {
  const lines = (a: Point, b: Point) => wayBetween(a, b, { x: 0, y: 0, zoom: 1 }, desktop);
  const [newYork, london, tokyo] = [
    { x: 300, y: 100 },
    { x: 500, y: 50 },
    { x: 900, y: 130 },
  ];

  it('is straight across the Atlantic', () => assert.deepEqual(lines(newYork, london), [[newYork, london]]));

  it('leaves the map to cross the Pacific, and returns on the other side', () =>
    assert.deepEqual(lines(tokyo, newYork), [
      [newYork, { x: 0, y: 122.5 }],
      [tokyo, { x: 1000, y: 122.5 }],
    ]));
});

describe('the camera', () => {
  const coordinate = fc.integer({ min: -500, max: 500 });
  const points = fc.array(fc.record({ x: coordinate, y: coordinate }), { minLength: 1, maxLength: 20 });

  it('shows every point, also a single one', () => {
    fc.assert(
      fc.property(points, fc.constantFrom(desktop, phone), (all, frame) => {
        const camera = fit(all, frame);
        return all.every((point) =>
          isInside({ ...onScreen(point, camera, frame), width: 20, height: 20 }, frame),
        );
      }),
    );
  });

  it('keeps the place under the pointer while it zooms', () => {
    const [before, point] = [
      { x: 10, y: -20, zoom: 2 },
      { x: 60, y: 5 },
    ];
    const pixel = onScreen(point, before, desktop);
    const after = zoomed(before, 4, desktop, { x: pixel.x - 500, y: pixel.y - 240 });
    assert.deepEqual([after.zoom, onScreen(point, after, desktop)], [8, pixel]);
  });

  it('zooms out no further than to the whole world', () => {
    assert.equal(zoomed({ x: 0, y: 0, zoom: 2 }, 0.001, desktop).zoom, 1);
  });
});

describe('dots', () => {
  for (const [device, frame] of Object.entries({ desktop, phone }))
    it(`of 1,000 cachegroups at the edge of a ${device} all find a place in view`, () => {
      const [floor, size] = [new Floor(frame), dotSize(1000, frame) + 1];
      const boxes = Array.from({ length: 1000 }, () =>
        floor.takeNear({ x: 30, y: 30, width: size, height: size }),
      );
      assert.deepEqual(boxes[0], { x: 30, y: 30, width: size, height: size });
      assert.ok(boxes.every((box) => isInside(box, frame)));
      assert.ok(boxes.every((box, index) => !boxes.slice(0, index).some((other) => overlap(box, other))));
    });

  it('get a label on a free side, or none', () => {
    const floor = new Floor({ width: 120, height: 20 });
    const dot = floor.takeNear({ x: 100, y: 10, width: 18, height: 18 });
    const label = { width: 60, height: 14 };
    assert.ok((floor.takeBeside(dot, label)?.x ?? 100) < 100);
    assert.equal(floor.takeBeside(dot, label), null);
  });
});
