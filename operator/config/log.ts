import { jsonLine, type Level, type Log } from '../../common/log.ts';

/** A log whose lines name the part of the program and the object that they are about. */
export interface OperatorLog extends Log {
  /** Returns a log for one component of the program. */
  of(component: string): OperatorLog;
  /** Returns a log for one object, whose key is `namespace/name`. */
  about(kind: string, key: string): OperatorLog;
}

export interface LogOptions {
  /** Gets one line, without the line break. */
  readonly write: (line: string) => void;
  /** Less important messages are not written. */
  readonly level: Level;
  /** Milliseconds since 1970. */
  readonly now?: () => number;
}

const ORDER: readonly Level[] = ['error', 'warning', 'info', 'debug'];

/** Writes one JSON object per line: `time`, `level`, `component`, `kind`, `object`, `message`. */
export function jsonLog(options: LogOptions): OperatorLog {
  return logWith(options, {});
}

function logWith(options: LogOptions, fields: Readonly<Record<string, string>>): OperatorLog {
  const { write, now = Date.now } = options;
  const limit = ORDER.indexOf(options.level);
  const at = (level: Level) => (message: string) => {
    if (ORDER.indexOf(level) > limit) return;
    write(jsonLine(now(), level, fields, message));
  };
  return {
    error: at('error'),
    warning: at('warning'),
    info: at('info'),
    debug: at('debug'),
    of: (component) => logWith(options, { ...fields, component }),
    about: (kind, object) => logWith(options, { ...fields, kind, object }),
  };
}
