package io.escrowmq.broker.admin;

import io.escrowmq.broker.lookup.LookupMatch;
import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;

/** Omits the matches in topics that the caller may not view, and applies the caller's masks. */
final class CheckedMessageLookup implements MessageLookup {
  private final MessageLookup lookup;
  private final PermissionChecker permissionChecker;

  CheckedMessageLookup(MessageLookup lookup, PermissionChecker permissionChecker) {
    this.lookup = lookup;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public Result find(LookupQuery query) {
    permissionChecker.requireRole(Role.LOOK, "look up messages");
    query.topic().ifPresent(topic -> permissionChecker.throwIfRejected(denial(topic, List.of())));
    Result result = lookup.find(query);
    return new Result(
        permissionChecker
            .filterAllowed(result.matches(), it -> denial(it.topic(), it.origins()))
            .stream()
            .map(this::masked)
            .toList(),
        result.more(),
        result.notSearched());
  }

  private Optional<String> denial(String topic, List<String> origins) {
    return permissionChecker.messageDenial(topic, origins, PermissionChecker.READ);
  }

  private LookupMatch masked(LookupMatch match) {
    BodyAccess bodies = permissionChecker.bodies();
    return switch (match.location()) {
      case LookupMatch.InQueue it -> match.with(new LookupMatch.InQueue(bodies.show(it.message())));
      // The broker parses only the bodies of sagas, so no other reason can quote a body.
      case LookupMatch.InOutbox it when match.topic().equals(SagaDesk.TOPIC) ->
          match.with(
              new LookupMatch.InOutbox(
                  it.source(), bodies.showError(List.of(match.topic()), it.reason())));
      case LookupMatch.InSchedule _, LookupMatch.InOutbox _, LookupMatch.InTransaction _ -> match;
    };
  }
}
