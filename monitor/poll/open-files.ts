import type { Socket } from 'node:net';

/** Routers, peers and files get this share of the limit, up to this many files. */
const RESERVE = { share: 1 / 4, most: 4096 };

/** The share of the polls' files that idle connections may take. The rest is for the polls under way. */
const KEPT_SHARE = 3 / 4;

/** Limits the sockets of polls, so that a CDN with more caches than the process may open files locks no router out. */
export class OpenFiles {
  /** The process's limit of open files. */
  limit = Number.POSITIVE_INFINITY;
  /** The number of connections that were closed for lack of room. */
  dropped = 0;
  #open = 0;

  get isFull(): boolean {
    return this.#open >= this.#share;
  }

  /** @throws Error with the code `EMFILE` if it `isFull` */
  open(connect: () => Socket): Socket {
    if (this.isFull) throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
    const socket = connect();
    this.#open++;
    return socket.once('close', () => this.#open--);
  }

  /** Returns true if a connection may stay open until its next poll. */
  mayKeep(): boolean {
    const hasRoom = this.#open <= KEPT_SHARE * this.#share;
    if (!hasRoom) this.dropped++;
    return hasRoom;
  }

  get #share(): number {
    return this.limit - Math.min(RESERVE.share * this.limit, RESERVE.most);
  }
}

/** The sockets to all caches. */
export const cacheSockets = new OpenFiles();
