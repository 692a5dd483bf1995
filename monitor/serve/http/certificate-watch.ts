import type { Log } from '../../../common/log.ts';
import { LogThrottle } from '../../../common/log-throttle.ts';
import { messageOf } from '../../../common/message-of.ts';
import type { Listeners } from './listeners.ts';

const LOOK_EVERY_MS = 10_000;

/** Checks regularly whether the certificate for HTTPS has been renewed, and then uses the new one. */
export class CertificateWatch {
  readonly #listeners: Pick<Listeners, 'renewCertificate'>;
  readonly #log: Log;
  readonly #notices = new LogThrottle();
  readonly #timer: NodeJS.Timeout;

  constructor(listeners: Pick<Listeners, 'renewCertificate'>, log: Log, lookEveryMs = LOOK_EVERY_MS) {
    this.#listeners = listeners;
    this.#log = log;
    this.#timer = setInterval(() => void this.#look(), lookEveryMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  async #look(): Promise<void> {
    try {
      if (await this.#listeners.renewCertificate()) this.#log.info('HTTPS uses the renewed certificate');
      this.#notices.reset('certificate');
    } catch (error) {
      const reason = messageOf(error);
      if (this.#notices.shouldLog('certificate', reason, performance.now()))
        this.#log.error(`the renewed certificate cannot be used, the old one stays in use: ${reason}`);
    }
  }
}
