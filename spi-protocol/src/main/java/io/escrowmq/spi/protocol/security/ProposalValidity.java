package io.escrowmq.spi.protocol.security;

import io.escrowmq.spi.storage.Internal;
import java.util.Optional;

/**
 * Decides whether a proposal still counts under the four-eyes rule, for transactions and sagas.
 * Stateless.
 */
@Internal
public final class ProposalValidity {
  private ProposalValidity() {}

  /**
   * Returns the reason for withdrawing the proposal of a user who was deleted or disabled, or lost
   * the role SETTLE. A directory user's proposal stays valid, because the server can check such a
   * user only with the user's credentials.
   */
  public static Optional<String> reasonToWithdraw(Authority authority, String proposer) {
    boolean valid =
        !authority.enforced()
            || ExternalNames.isExternal(proposer)
            || authority.principal(proposer).filter(it -> it.has(Role.SETTLE)).isPresent();
    return valid
        ? Optional.empty()
        : Optional.of("the proposer " + proposer + " may no longer decide");
  }
}
