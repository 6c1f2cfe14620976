package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.lookup.LookupMatch;
import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.broker.lookup.SearchGap;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.messages.LookupView.DelayedPart;
import io.escrowmq.server.rest.messages.LookupView.GapView;
import io.escrowmq.server.rest.messages.LookupView.MatchView;
import io.escrowmq.server.rest.messages.LookupView.OutboxPart;
import io.escrowmq.server.rest.messages.LookupView.StoredPart;
import io.escrowmq.server.rest.messages.LookupView.TransactionPart;
import io.escrowmq.server.rest.messages.MessageHistoryController.MessageHistory;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Finds a message in all of its possible states. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/lookup")
record LookupController(BrokerResolver brokers, MessageHistoryController histories) {

  /**
   * Finds messages by key or id: in rejected outbox rows, in transactions, and among the delayed,
   * stored and archived messages.
   *
   * @param key a message's key, unique id or offset message id, or a transaction's key or handle
   * @param topic limits the lookup to one topic, with its retries and dead letters
   * @param limit the maximum number of matches, 1 to 200; 20 if absent
   * @param archive false to leave out the archive
   */
  @GetMapping
  @MergedBy(LookupMerge.class)
  LookupView find(
      @RequestParam String key,
      @RequestParam(required = false) @Nullable String topic,
      @RequestParam(required = false) @Nullable Integer limit,
      @RequestParam(defaultValue = "true") boolean archive) {
    BrokerServices broker = brokers.current();
    String name = broker.identity().name();
    MessageLookup.Result result =
        BrokerAdmin.of(broker)
            .lookup()
            .find(
                new LookupQuery(
                    key,
                    Optional.ofNullable(topic).filter(it -> !it.isBlank()),
                    Objects.requireNonNullElse(limit, LookupQuery.DEFAULT_LIMIT),
                    archive));
    Set<SearchGap> gaps = new LinkedHashSet<>(result.notSearched());
    List<MatchView> matches = result.matches().stream().map(it -> view(name, it, gaps)).toList();
    return new LookupView(
        matches,
        result.more(),
        gaps.stream().map(it -> new GapView(it.place(), it.detail(), List.of(name))).toList());
  }

  private MatchView view(String broker, LookupMatch match, Set<SearchGap> gaps) {
    LookupMatch.Location location = match.location();
    return new MatchView(
        match.state(),
        broker,
        match.topic(),
        match.uniqueId(),
        match.keys(),
        Instant.ofEpochMilli(match.atMs()),
        detail(location),
        location instanceof LookupMatch.InQueue(Message it)
            ? new StoredPart(it.queue(), it.queueOffset(), history(it, gaps))
            : null,
        location instanceof LookupMatch.InTransaction it
            ? new TransactionPart(
                it.handle(),
                it.producerGroup(),
                it.decidedAtMs().map(Instant::ofEpochMilli).orElse(null),
                it.blockedBy().orElse(null))
            : null,
        location instanceof LookupMatch.InSchedule it
            ? new DelayedPart(it.id(), Instant.ofEpochMilli(it.dueAtMs()))
            : null,
        location instanceof LookupMatch.InOutbox it ? new OutboxPart(it.source()) : null);
  }

  private static @Nullable String detail(LookupMatch.Location location) {
    return switch (location) {
      case LookupMatch.InTransaction it -> it.detail().isEmpty() ? null : it.detail();
      case LookupMatch.InOutbox it -> it.reason();
      case LookupMatch.InQueue _, LookupMatch.InSchedule _ -> null;
    };
  }

  private MessageHistory history(Message message, Set<SearchGap> gaps) {
    try {
      return histories.of(message);
    } catch (BrokerException e) {
      gaps.add(
          new SearchGap(
              SearchGap.Place.TOPICS,
              "The groups' states of a message in "
                  + message.topic()
                  + " are missing: "
                  + e.describe()));
      return new MessageHistory(List.of(), List.of());
    }
  }
}
