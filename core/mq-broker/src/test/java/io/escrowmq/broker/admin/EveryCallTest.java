package io.escrowmq.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Makes every call that the services of a broker have, as a user without a single right. Each must
 * be refused, or be in the list of what is for everybody: a new method without a rule fails here.
 */
final class EveryCallTest {

  /** What any known user may do, and why that is no harm. */
  private static final List<String> FOR_EVERYBODY =
      List.of(
          // Reveals only the caller's own permissions.
          "Authority.allows",
          // Without these nobody could log in.
          "Authority.enforced",
          "Authority.fourEyes",
          "Authority.principal",
          "BrokerServices.identity",
          "BrokerServices.isNameServer",
          // Load balancers do not log in.
          "Operations.isReady",
          "PositionServices.identity",
          "PositionServices.incarnation",
          // Says whether there is something to hide, and nothing about it.
          "SendPipeline.flush",
          "TransactionServices.hasOwnCheck",
          // The protocol's own word, whoever the client was.
          "GroupServices.connectionClosed",
          // Takes away only what the connection itself announced.
          "GroupServices.unregister",
          // Shows each caller what it may decide about.
          "JobAdmin.list", // lists only the jobs that the caller may view
          "PullChecks.open",
          // A client without the right must get as far as the refusal that says so.

          "Routes.isCutOff",
          "Routes.layout",
          "Routes.of",
          "Routes.shardCount",
          "TopicServices.layout",
          "TopicServices.route");

  static final Principal NOBODY =
      new Principal(
          new User("nobody", new Secret("x"), User.Type.NORMAL, User.Status.ENABLED),
          new Acl("nobody", List.of(), List.of()));

  @Test
  void whoHasNoRightIsRefusedEverything() throws Exception {
    EveryCall calls = new EveryCall(Samples.plain(NOBODY));
    calls.makeAll();

    assertThat(calls.answered()).containsExactlyInAnyOrderElementsOf(FOR_EVERYBODY);
    assertThat(calls.made()).isGreaterThan(90);
  }
}
