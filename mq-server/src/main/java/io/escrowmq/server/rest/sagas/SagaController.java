package io.escrowmq.server.rest.sagas;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.overview.UnservedSagaStep;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.JsonFigures;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.SortedPageMerge;
import io.escrowmq.server.rest.transactions.ManualDecision;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.JsonNode;

/** Shows sagas and applies operators' actions to them. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/sagas")
record SagaController(BrokerResolver brokers, RestCaller caller, TimeSource time) {
  private static final int DEFAULT_LIMIT = 100;

  /**
   * The filter for sagas.
   *
   * @param status {@code parked}, {@code failing}, {@code turning-back}, {@code running}, {@code
   *     complete} or {@code undone}, or several separated by commas; if absent, open sagas, or all
   *     statuses if a key is given
   * @param saga the saga's name
   */
  record SagaQuery(
      @Nullable String status,
      @Nullable String saga,
      @Nullable String key,
      @Nullable Integer limit,
      @Nullable String cursor) {}

  /**
   * A page of sagas.
   *
   * @param complete false if there may be more; continue with {@code nextCursor}
   */
  record SagaPage(List<SagaView> sagas, boolean complete, @Nullable String nextCursor) {}

  /**
   * The operator and the reason of an action.
   *
   * @param reason the reason, which is kept in the audit record
   * @param operator the operator, as name@host, if the server does not authenticate users
   */
  record ActionRequest(@Nullable String reason, @Nullable String operator) {}

  /**
   * A manual reply for a step.
   *
   * @param outcome {@code done}, {@code refused}, {@code undone} or {@code confirmed}
   * @param answer for {@code done}, the reply that the step would have sent, as JSON text
   * @param reason the reason, which is kept in the audit record
   * @param operator the operator, as name@host, if the server does not authenticate users
   */
  record ManualReplyRequest(
      @Nullable String step,
      @Nullable String outcome,
      @Nullable String answer,
      @Nullable String reason,
      @Nullable String operator) {}

  /**
   * The result of an operator's action.
   *
   * @param outcome "applied", or "proposed" if the action waits for a second operator
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ActionResult(
      String outcome, @Nullable SagaStatus status, SagaView.@Nullable Proposal proposal) {}

  /**
   * Lists sagas: parked, failing, turning back and running ones, oldest first; then ended ones,
   * newest first.
   */
  @GetMapping
  @MergedBy(SagaPages.class)
  SagaPage list(SagaQuery query) {
    String key = Objects.requireNonNullElse(query.key(), "");
    SagaDesk.Page page =
        desk()
            .list(
                new SagaDesk.Query(
                    statuses(Objects.requireNonNullElse(query.status(), ""), !key.isEmpty()),
                    Objects.requireNonNullElse(query.saga(), ""),
                    key,
                    Objects.requireNonNullElse(query.limit(), DEFAULT_LIMIT),
                    Optional.ofNullable(query.cursor()).filter(it -> !it.isBlank())));
    return new SagaPage(
        page.entries().stream().map(SagaView::of).toList(),
        page.cursor().isEmpty(),
        page.cursor().orElse(null));
  }

  private static Set<SagaStatus> statuses(String text, boolean includeEnded) {
    List<SagaStatus> all = List.of(SagaStatus.values());
    return text.isBlank()
        ? all.stream().filter(it -> includeEnded || it.isOpen()).collect(Collectors.toSet())
        : Stream.of(text.split(",", -1))
            .map(word -> parseEnum("status", word, all))
            .collect(Collectors.toSet());
  }

  private static <E extends Enum<E>> E parseEnum(String what, String word, List<E> possible) {
    String name = word.strip().toUpperCase(Locale.ROOT).replace('-', '_').replace(' ', '_');
    return possible.stream()
        .filter(it -> it.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            ApiException.invalid(
                "'" + what + "' cannot be '" + word + "'",
                "Use one of "
                    + possible.toString().toLowerCase(Locale.ROOT).replace('_', '-')
                    + "."));
  }

  /** Describes a saga with its commands, its replies and its history. */
  @GetMapping("/{id}")
  @MergedBy(MergeFunction.FirstMatch.class)
  SagaView.Details show(@PathVariable String id) {
    SagaDetails saga = desk().find(id).orElseThrow(() -> notFound(id));
    return SagaView.Details.of(
        saga, UnservedSagaStep.namesOf(brokers.current(), saga.entry(), time.nowMs()));
  }

  /** Immediately resends the commands that wait for a reply, even if the saga is parked. */
  @RequiresRole(Role.OPERATE)
  @PostMapping("/{id}/retry")
  @MergedBy(MergeFunction.FirstMatch.class)
  ResponseEntity<ActionResult> retry(@PathVariable String id, @RequestBody ActionRequest action) {
    return apply(id, SagaWish.of(SagaWish.Kind.RETRY), action);
  }

  /**
   * Starts compensating the saga, as if its time limit had passed. If the four-eyes rule is
   * enabled, proposes or confirms the action instead.
   */
  @RequiresRole(Role.SETTLE)
  @PostMapping("/{id}/turn-back")
  @MergedBy(MergeFunction.FirstMatch.class)
  ResponseEntity<ActionResult> turnBack(
      @PathVariable String id, @RequestBody ActionRequest action) {
    return apply(id, SagaWish.of(SagaWish.Kind.TURN_BACK), action);
  }

  /**
   * Replies in place of a step's service. If the four-eyes rule is enabled, proposes or confirms
   * the reply instead.
   */
  @RequiresRole(Role.SETTLE)
  @PostMapping("/{id}/answer")
  @MergedBy(MergeFunction.FirstMatch.class)
  ResponseEntity<ActionResult> answer(
      @PathVariable String id, @RequestBody ManualReplyRequest reply) {
    SagaWish.Kind kind =
        parseEnum(
            "outcome",
            Objects.requireNonNullElse(reply.outcome(), ""),
            Stream.of(SagaWish.Kind.values()).filter(SagaWish.Kind::answers).toList());
    SagaWish action =
        new SagaWish(
            kind,
            Objects.requireNonNullElse(reply.step(), ""),
            Objects.requireNonNullElse(reply.answer(), ""));
    return apply(id, action, new ActionRequest(reply.reason(), reply.operator()));
  }

  /** Withdraws the proposed action for a saga. */
  @RequiresRole(Role.SETTLE)
  @PostMapping("/{id}/withdraw")
  @MergedBy(MergeFunction.FirstMatch.class)
  ResponseEntity<ActionResult> withdraw(
      @PathVariable String id, @RequestBody ActionRequest action) {
    return apply(id, SagaWish.of(SagaWish.Kind.WITHDRAW), action);
  }

  private ResponseEntity<ActionResult> apply(String id, SagaWish action, ActionRequest by) {
    return switch (desk()
        .steer(id, action, caller.operator(by.operator()), ManualDecision.reason(by.reason()))) {
      case SagaDesk.Verdict.Applied it ->
          ResponseEntity.ok(new ActionResult("applied", it.status(), null));
      case SagaDesk.Verdict.Proposed it ->
          ResponseEntity.accepted()
              .body(new ActionResult("proposed", null, SagaView.Proposal.of(it.proposal())));
      case SagaDesk.Verdict.Refused it ->
          throw ApiException.conflict("SAGA_REFUSES", "Nothing was done: " + it.why(), it.remedy());
      case SagaDesk.Verdict.NotFound _ -> throw notFound(id);
    };
  }

  private static ApiException notFound(String id) {
    return ApiException.notFound(
        "SAGA_NOT_FOUND",
        "There is no saga " + id,
        "Sagas are kept for 7 days after their end. Find an id with './mq saga list --saga NAME --key KEY'.");
  }

  private SagaDesk desk() {
    return brokers.current().operations().sagaAdmin();
  }

  static final class SagaPages extends SortedPageMerge {
    SagaPages() {
      super(
          "sagas",
          DEFAULT_LIMIT,
          Comparator.comparing((JsonNode it) -> SagaStatus.valueOf(it.path("status").asString()))
              .thenComparing(JsonFigures.byTime("endedAt").reversed())
              .thenComparing(JsonFigures.byTime("startedAt")));
    }
  }
}
