package io.troupe.actors.policy;

/**
 * Refuses requests that file permissions allow. A volume names its policy with {@code
 * --authorization}.
 *
 * <p>The policy binds clients with a restricted access key, including users who have logged in. It
 * does not bind nodes, unrestricted or trusted keys, or clients of a cluster without TLS. It is
 * asked only after the key's restrictions and the file permissions have allowed a request, so it
 * cannot grant access.
 */
@PolicyInterface(PolicyKind.AUTHORIZATION)
public interface AuthorizationPolicy extends Policy {
  /**
   * Decides whether a request may proceed; otherwise the client gets EACCES. Called for most
   * metadata requests, so it should not wait for anything. The request is also refused if this
   * method throws or exceeds {@code troupe.plugin-timeout}.
   */
  boolean permits(AccessRequest request);
}
