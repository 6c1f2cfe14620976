package io.escrowmq.spi.protocol.security;

import java.net.InetAddress;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The caller that a protocol has identified.
 *
 * @param user the user whose signature or password was verified; empty if unauthenticated
 * @param address the client's own address, not that of a server that forwarded the call
 * @param refusals receives the reason for each rejected call, for logs and metrics; must not block
 * @param clientId a device's client id, for the placeholder {@code %c} of ACL entries; otherwise
 *     empty
 */
public record Caller(
    Optional<Principal> user, InetAddress address, Consumer<String> refusals, String clientId) {

  /** Creates a caller without a client id. */
  public Caller(Optional<Principal> user, InetAddress address, Consumer<String> refusals) {
    this(user, address, refusals, "");
  }

  /** The unauthenticated caller. */
  public static final Caller NOBODY =
      new Caller(Optional.empty(), InetAddress.getLoopbackAddress(), _ -> {});

  /** Creates a caller whose signature or password was verified. */
  public static Caller of(Principal user, InetAddress address, Consumer<String> refusals) {
    return new Caller(Optional.of(user), address, refusals);
  }

  /** Returns this caller with a device's client id. */
  public Caller withClientId(String id) {
    return new Caller(user, address, refusals, id);
  }

  /** Returns the user with its current permissions, or empty if the login is no longer valid. */
  public Optional<Principal> currentPrincipal(Authority authority) {
    return user.flatMap(proven ->
        proven.isExternal()
            ? Optional.of(authority.withEntries(proven))
            : authority.principal(proven.login()).filter(current -> current.isSameLogin(proven)));
  }

  /** Returns the user's name, or an empty string if the caller is unauthenticated. */
  public String userName() {
    return user.isPresent() ? user.get().name() : "";
  }
}
