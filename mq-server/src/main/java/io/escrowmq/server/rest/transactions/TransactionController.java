package io.escrowmq.server.rest.transactions;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.http.api.TransactionOutcome;
import io.escrowmq.http.api.TransactionPage;
import io.escrowmq.http.api.TransactionView;
import io.escrowmq.http.api.TransactionView.EventView;
import io.escrowmq.http.api.TransactionView.ProposalView;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.ListSearch;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.TimeParameters;
import io.escrowmq.server.rest.bodies.BodyPreview;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.spi.protocol.transactions.TransactionContents;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Lists and shows transactions, and takes manual decisions. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/transactions")
record TransactionController(BrokerResolver brokers, RestCaller caller, TimeSource time) {

  static final int DEFAULT_LIMIT = 100;

  /** Parked, then held transactions, each by age. Decided ones follow in their given order. */
  private static final Comparator<TransactionEntry> OLDEST_UNDECIDED_FIRST =
      Comparator.comparing((TransactionEntry it) -> it.state() != TransactionEntry.State.PARKED)
          .thenComparingLong(it -> it.open().isPresent() ? it.heldAtMs() : Long.MAX_VALUE);

  /** The maximum number of messages whose contents are included in one response. */
  private static final int MAX_MESSAGES_WITH_CONTENTS = 100;

  /**
   * A list of transactions shows the message keys of at most this many messages of each
   * transaction.
   */
  private static final int MAX_MESSAGES_FOR_KEYS = 3;

  /**
   * The filter for transactions.
   *
   * @param state {@code held}, {@code parked}, {@code committed} or {@code rolled-back}, or several
   *     separated by commas; if absent, undecided transactions, or all states if a key is given
   * @param key the unique key of a message, the key of a multi-message transaction or, for
   *     undecided and rolled-back transactions, one of the keys of their messages
   * @param minAge the minimum time since the half message arrived, for example {@code 5m}
   * @param search a case-insensitive substring of the listed handle, group, topics or keys
   */
  record TransactionQuery(
      @Nullable String search,
      @Nullable String state,
      @Nullable String group,
      @Nullable String topic,
      @Nullable String key,
      @Nullable String minAge,
      @Nullable Integer limit,
      @Nullable String cursor) {

    boolean matches(TransactionView view) {
      return ListSearch.matches(
          search,
          List.of(
              view.handle(),
              view.producerGroup(),
              view.key(),
              view.topic(),
              String.join(" ", Objects.requireNonNullElse(view.keys(), List.<String>of())),
              String.join(" ", Objects.requireNonNullElse(view.topics(), List.<String>of()))));
    }

    TransactionFilter filter() {
      return new TransactionFilter(state, group, topic, key, minAge);
    }
  }

  /** A time range of the audit trail. An absent bound is open. */
  record TrailRange(
      @Nullable String from,
      @Nullable String to,
      @Nullable Integer limit,
      @Nullable String cursor) {}

  /**
   * A transaction with its events, newest first, and any pending proposal.
   *
   * @param messages the messages of an undecided transaction; absent for a decided one
   * @param eventsComplete false if there are more events; the response then has the newest events
   *     and the decision
   * @param blockedBy for a committed transaction whose messages are still invisible, the undecided
   *     transaction for which they wait
   * @param blocking present if committed transactions wait for this undecided one
   */
  record Details(
      TransactionView transaction,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<HeldMessageView> messages,
      List<EventView> events,
      boolean eventsComplete,
      @Nullable ProposalView proposal,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable BlockerView blockedBy,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable BlockerView blocking) {}

  /**
   * An undecided transaction that delays later ones with the same ordering key.
   *
   * @param waiting the number of committed transactions that wait for it
   * @param since the earliest commit among them
   */
  record BlockerView(
      String handle,
      String key,
      String producerGroup,
      TransactionEntry.State state,
      int waiting,
      Instant since) {}

  /** The transactions that delay others. */
  record Blockers(List<BlockerView> blockers) {}

  /**
   * A message of an undecided transaction. The contents are included if the caller may read the
   * topic; in a large transaction, only for the first messages.
   *
   * @param sequence the producer's sequence number of the message; 0 if it is the only one
   * @param deliverAt the earliest time of visibility after a commit; absent for immediate delivery
   * @param hidden true if the caller may not read the topic
   * @param keys the keys that the producer gave the message
   * @param bodyBytes the length of the body
   * @param preview the beginning of the body
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record HeldMessageView(
      int sequence,
      String topic,
      int queue,
      @Nullable Instant deliverAt,
      @Nullable Boolean hidden,
      @Nullable List<String> keys,
      @Nullable String tags,
      @Nullable Map<String, String> properties,
      @Nullable Integer bodyBytes,
      @Nullable BodyPreview preview) {

    static HeldMessageView of(TransactionContents.Part it, int previewBytes) {
      Message message = it.message().orElse(null);
      return new HeldMessageView(
          it.sequence(),
          it.queue().topic(),
          it.queue().queue(),
          TransactionView.instant(it.deliverAtMs()),
          it.hidden() ? true : null,
          message == null ? null : message.keys(),
          message == null ? null : message.tags().orElse(null),
          message == null ? null : MessageProperties.parse(message.propertiesText()),
          message == null ? null : message.bodyLength(),
          message == null ? null : BodyPreview.of(message, previewBytes));
    }
  }

  /**
   * Records of the audit trail.
   *
   * @param trailComplete false if retention has deleted earlier records
   */
  record Events(
      List<EventView> events,
      boolean trailComplete,
      boolean complete,
      @Nullable String nextCursor) {}

  /** Proposals that wait for a second operator. */
  record Proposals(List<ProposalView> proposals) {}

  /**
   * An operator's request about a transaction.
   *
   * @param decision {@code commit} or {@code rollback}
   * @param reason the reason, which is kept in the audit record
   * @param operator the operator, as name@host, if the server does not authenticate users
   */
  record OperatorRequest(
      @Nullable String decision, @Nullable String reason, @Nullable String operator) {}

  /**
   * Lists transactions: parked ones, then held ones, then decided ones, newest first. Within a
   * page, the oldest undecided transaction is first.
   */
  @GetMapping
  @MergedBy(TransactionMerges.TransactionPages.class)
  TransactionPage list(TransactionQuery query) {
    TransactionFilter filter = query.filter();
    int limit = query.limit() == null ? DEFAULT_LIMIT : query.limit();
    TransactionDesk.Page page = desk().list(filter.query(filter.states(), limit, query.cursor()));
    return new TransactionPage(
        page.entries().stream()
            .sorted(OLDEST_UNDECIDED_FIRST)
            .map(this::listed)
            .filter(query::matches)
            .toList(),
        page.cursor().isEmpty(),
        page.cursor().orElse(null));
  }

  /** Adds the topics, and the message keys that the caller may see, to an undecided transaction. */
  private TransactionView listed(TransactionEntry entry) {
    if (entry.open().isEmpty()) {
      return TransactionView.of(entry);
    }
    List<TransactionContents.Part> parts =
        desk().contents().of(entry.handle(), 0, MAX_MESSAGES_FOR_KEYS);
    List<String> keys =
        parts.stream()
            .flatMap(it -> it.message().stream())
            .flatMap(it -> it.keys().stream())
            .distinct()
            .toList();
    return TransactionView.of(
        entry,
        keys.isEmpty() ? null : keys,
        parts.stream().map(it -> it.queue().topic()).distinct().toList());
  }

  /**
   * Describes a transaction, its messages while it is open, and its events.
   *
   * @param from in a large transaction, the number of the first message whose contents are
   *     included. The contents of up to 100 messages are included, or fewer if they are long
   */
  @GetMapping("/{handle}")
  @MergedBy(MergeFunction.FirstMatch.class)
  Details show(
      @PathVariable String handle, @RequestParam(required = false) @Nullable Integer from) {
    TransactionDesk.Details found =
        desk().find(handle).orElseThrow(() -> NotFoundErrors.transaction(handle));
    Optional<BlockerView> blocker = desk().orderingWaits().blockerOf(handle).flatMap(this::view);
    String own = found.entry().handle();
    return new Details(
        TransactionView.of(found.entry()),
        found.entry().open().isEmpty() ? null : messages(handle, from == null ? 0 : from),
        found.events().stream().map(EventView::of).toList(),
        found.complete(),
        found.proposal().map(ProposalView::of).orElse(null),
        blocker.filter(it -> !it.handle().equals(own)).orElse(null),
        blocker.filter(it -> it.handle().equals(own)).orElse(null));
  }

  /**
   * Lists the undecided transactions for which committed ones with the same ordering key wait: up
   * to 100 for each broker, longest wait first.
   */
  @GetMapping("/blockers")
  @MergedBy(TransactionMerges.BlockerList.class)
  Blockers blockers() {
    return new Blockers(
        desk().orderingWaits().blockers().stream().flatMap(it -> view(it).stream()).toList());
  }

  /** Returns empty if the blocker was decided in the meantime. */
  private Optional<BlockerView> view(OrderingWaits.Blocker blocker) {
    return desk()
        .find(blocker.handle())
        .map(TransactionDesk.Details::entry)
        .filter(it -> it.open().isPresent())
        .map(it ->
            new BlockerView(
                it.handle(),
                it.key(),
                it.producerGroup(),
                it.state(),
                blocker.waiting(),
                Instant.ofEpochMilli(blocker.sinceMs())));
  }

  /**
   * Returns the messages of an undecided transaction. Those of a decided transaction appear in its
   * events.
   */
  private List<HeldMessageView> messages(String handle, int from) {
    List<TransactionContents.Part> parts =
        desk().contents().of(handle, from, MAX_MESSAGES_WITH_CONTENTS);
    int previewBytes =
        parts.size() == 1 ? BodyPreview.SINGLE_PREVIEW_BYTES : BodyPreview.LIST_PREVIEW_BYTES;
    return parts.stream().map(it -> HeldMessageView.of(it, previewBytes)).toList();
  }

  /**
   * Lists requests that contradicted a transaction's recorded decision, such as a commit after a
   * rollback, newest first.
   */
  @GetMapping("/conflicts")
  @MergedBy(TransactionMerges.ConflictPages.class)
  Events conflicts(TrailRange range) {
    TransactionDesk.Trail trail =
        desk()
            .trail(
                new TransactionDesk.TrailQuery(
                    Set.of("CONFLICT"),
                    TimeParameters.ms(time, "from", range.from(), 0),
                    TimeParameters.endMs(time, range.from(), range.to(), Long.MAX_VALUE),
                    true,
                    range.limit() == null ? DEFAULT_LIMIT : range.limit(),
                    Optional.ofNullable(range.cursor()).filter(it -> !it.isBlank())));
    return new Events(
        trail.events().stream()
            .filter(it -> !it.by().equals("OPERATOR"))
            .map(EventView::of)
            .toList(),
        trail.complete(),
        trail.cursor().isEmpty(),
        trail.cursor().orElse(null));
  }

  /** Lists the manual decisions that wait for a second operator. */
  @GetMapping("/proposals")
  @MergedBy(TransactionMerges.ProposalList.class)
  Proposals proposals() {
    return new Proposals(desk().proposals().stream().map(ProposalView::of).toList());
  }

  /**
   * Decides a transaction manually. If the four-eyes rule is enabled, proposes or confirms the
   * decision instead.
   */
  @RequiresRole(Role.SETTLE)
  @PostMapping("/{handle}/decision")
  @MergedBy(MergeFunction.FirstMatch.class)
  ResponseEntity<TransactionOutcome> decide(
      @PathVariable String handle, @RequestBody OperatorRequest request) {
    TransactionEntry.Decision decision = ManualDecision.decision(request.decision());
    TransactionOutcome outcome = manualDecision(request).decide(handle, decision);
    return ResponseEntity.status(outcome.proposal() == null ? HttpStatus.OK : HttpStatus.ACCEPTED)
        .body(outcome);
  }

  /** Resumes check-backs for a parked transaction. */
  @RequiresRole(Role.SETTLE)
  @PostMapping("/{handle}/rearm")
  @MergedBy(MergeFunction.FirstMatch.class)
  TransactionOutcome rearm(@PathVariable String handle, @RequestBody OperatorRequest request) {
    return manualDecision(request).rearm(handle);
  }

  /** Withdraws the proposed decision for a transaction. */
  @RequiresRole(Role.SETTLE)
  @PostMapping("/{handle}/withdraw")
  @MergedBy(MergeFunction.FirstMatch.class)
  TransactionOutcome withdraw(@PathVariable String handle, @RequestBody OperatorRequest request) {
    ManualDecision manual = manualDecision(request);
    if (!manual.desk().withdraw(handle, manual.operator(), manual.reason())) {
      throw ApiException.notFound(
          "PROPOSAL_NOT_FOUND",
          "No decision has been proposed for transaction " + handle,
          "List proposals with './mq tx proposals'.");
    }
    return new TransactionOutcome("withdrawn", null, null);
  }

  static ApiException invalid(String text) {
    return ApiException.invalid(
        text,
        "Write times like 2026-11-23T00:00:00Z and ages like 5m. The states are held,"
            + " parked, committed and rolled-back; the decisions are commit and rollback.");
  }

  private ManualDecision manualDecision(OperatorRequest request) {
    return ManualDecision.of(desk(), caller.operator(request.operator()), request.reason());
  }

  private TransactionDesk desk() {
    return brokers.current().operations().transactionAdmin();
  }
}
