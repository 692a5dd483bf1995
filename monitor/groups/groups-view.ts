// Moved.
export * from '../peers/groups-view.ts';
