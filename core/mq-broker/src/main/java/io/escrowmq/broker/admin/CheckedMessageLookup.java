package io.escrowmq.broker.admin;

import io.escrowmq.broker.lookup.LookupMatch;
import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Omits the matches in topics and transactions that the caller may not view, and applies the
 * caller's masks.
 */
final class CheckedMessageLookup implements MessageLookup {
  private final BrokerServices unchecked;
  private final MessageLookup lookup;
  private final PermissionChecker permissionChecker;

  CheckedMessageLookup(
      BrokerServices unchecked, MessageLookup lookup, PermissionChecker permissionChecker) {
    this.unchecked = unchecked;
    this.lookup = lookup;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public Result find(LookupQuery query) {
    permissionChecker.requireRole(Role.LOOK, "look up messages");
    query.topic().ifPresent(topic -> permissionChecker.throwIfRejected(denial(topic, List.of())));
    // Denied matches must not displace the allowed ones.
    int limit = permissionChecker.hasDeniedTopics() ? LookupQuery.MAX_LIMIT : query.limit();
    Result result =
        lookup.find(new LookupQuery(query.key(), query.topic(), limit, query.archive()));
    Map<String, Optional<String>> denials = new HashMap<>();
    List<LookupMatch> allowed =
        permissionChecker.filterAllowed(
            result.matches(),
            match ->
                denial(match.topic(), match.origins())
                    .or(() ->
                        match.location() instanceof LookupMatch.InTransaction it
                            ? denials.computeIfAbsent(it.handle(), this::transactionDenial)
                            : Optional.empty()));
    return new Result(
        allowed.stream().limit(query.limit()).map(this::masked).toList(),
        result.sagaIds(),
        result.more() || allowed.size() > query.limit(),
        result.notSearched());
  }

  @Override
  public PopFailures popFailures(Message message) {
    permissionChecker.requireMessage(message, PermissionChecker.GET);
    PopFailures all = lookup.popFailures(message);
    return new PopFailures(
        permissionChecker
            .filterAllowed(
                all.failures(),
                it -> permissionChecker.denial(Resource.group(it.group()), PermissionChecker.READ))
            .stream()
            .map(it ->
                new PopFailure(
                    it.group(), permissionChecker.showStep(message, it.group(), it.step())))
            .toList(),
        all.complete());
  }

  @Override
  public Optional<String> transactionOf(Message message) {
    permissionChecker.requireMessage(message, PermissionChecker.GET);
    return lookup.transactionOf(message).filter(it -> transactionDenial(it).isEmpty());
  }

  private Optional<String> transactionDenial(String handle) {
    return permissionChecker.transactionDenial(unchecked, handle);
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
      case LookupMatch.InTransaction it
          when it.blockedBy().flatMap(this::transactionDenial).isPresent() ->
          match.with(
              new LookupMatch.InTransaction(
                  it.handle(),
                  it.producerGroup(),
                  it.decidedAtMs(),
                  Optional.empty(),
                  it.detail()));
      case LookupMatch.InSchedule _,
          LookupMatch.Cancelled _,
          LookupMatch.InOutbox _,
          LookupMatch.InTransaction _ ->
          match;
    };
  }
}
