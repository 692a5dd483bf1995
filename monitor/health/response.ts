/**
 * What came back over the network. `refused`: a host or a firewall refused the connection. `none`: a timeout or any
 * other error. `partial`: one of these for only the payload or the service URL. `unsent`: the poll used no network.
 */
export type Response = 'some' | 'partial' | 'refused' | 'none' | 'unsent';

/** Returns true if the network worked when the poll was sent. */
export const reachedCache = (response: Response): boolean => response === 'some' || response === 'partial';

/** Returns true if a request got no response, which may be the fault of the network. */
export const lacksResponse = (response: Response): boolean => response !== 'some' && response !== 'unsent';
