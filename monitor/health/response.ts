/** What came back over the network. */
export type Response =
  | 'some'
  /** A host or a firewall refused the connection. */
  | 'refused'
  /** Something accepted the connection, and then ended it or sent no HTTP. */
  | 'broken'
  /** A timeout or any other error. */
  | 'none'
  /** One of these three for only the payload or the service URL. */
  | 'partial'
  /** A request could not leave this host. */
  | 'no-route'
  | 'no-socket'
  /** The poll used no network. */
  | 'unsent';

/** Returns true if a request could not leave this host. */
export const isStuck = (response: Response): boolean => response === 'no-route' || response === 'no-socket';

/** Returns true if the network worked when the poll was sent. */
export const reachedCache = (response: Response): boolean => response === 'some' || response === 'partial';

/** Returns true if a request got no response, which may be the fault of the network. */
export const lacksResponse = (response: Response): boolean => response !== 'some' && response !== 'unsent';
