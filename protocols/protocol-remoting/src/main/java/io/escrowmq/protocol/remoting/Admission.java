package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.remoting.Signatures.Signer;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.access.ForeignText;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds out who makes the requests of a connection, and hands them to a dispatcher that may do what
 * that user may do. On the connection's event loop only, but for {@link #caller}.
 */
final class Admission {
  private final RemotingNode node;
  private final InetSocketAddress from;
  private final boolean enforced;
  private final Signatures signatures;

  /** Who signed the last request that was let in; null before that, and where nobody is asked. */
  private volatile @Nullable Caller caller;

  /** For the caller. */
  private RequestDispatcher dispatcher;

  Admission(RemotingNode node, InetSocketAddress from) {
    Authority authority = node.services().authority();
    this.node = node;
    this.from = from;
    this.enforced = authority.enforced();
    this.signatures = new Signatures(authority);
    this.dispatcher = node.dispatcher();
  }

  /** The refusal of a request that nobody signed who is known here; empty if it goes on. */
  Optional<Answer> authenticate(RemotingCommand command, ByteBuffer body) {
    if (!enforced) {
      return Optional.empty();
    }
    return switch (signatures.signer(command, body)) {
      case Signer.Known known -> {
        admit(known.principal());
        yield Optional.empty();
      }
      case Signer.Unknown unknown -> {
        String why =
            ForeignText.inOneLine("request " + command.code() + " refused: " + unknown.why());
        report(why);
        yield Optional.of(Answer.refusal(ResponseCodes.NO_PERMISSION, why));
      }
    };
  }

  private void admit(Principal principal) {
    Caller last = caller;
    if (last == null || last.user().filter(known -> known == principal).isEmpty()) {
      Caller now = Caller.of(principal, from.getAddress(), this::report);
      dispatcher = node.dispatcher().as(now);
      caller = now;
    }
  }

  private void report(String refusal) {
    node.traffic().count(TrafficMetric.ACCESS_DENIED_TOTAL);
    node.faults().report(PeerFaults.Kind.ACCESS, from, refusal);
  }

  /** Who answers the request that was let in last. */
  RequestDispatcher dispatcher() {
    return dispatcher;
  }

  /** Who signed the last request that was let in; empty where nobody is asked. From any thread. */
  Optional<Caller> caller() {
    return Optional.ofNullable(caller);
  }
}
