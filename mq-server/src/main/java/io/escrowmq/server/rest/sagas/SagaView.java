package io.escrowmq.server.rest.sagas;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A saga.
 *
 * @param saga the saga's name
 * @param endedAt absent while the saga is open
 * @param cause the reason why the saga turned back; absent if it did not
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record SagaView(
    String id,
    String saga,
    String key,
    SagaStatus status,
    Instant startedAt,
    @Nullable Instant endedAt,
    @Nullable String cause,
    List<Step> steps) {

  /**
   * A step. The command and the reply are included only when a single saga is requested.
   *
   * @param stage steps with the same stage run in parallel
   * @param failures the number of failures of the step's current command
   * @param command the first 8,192 characters of the command's JSON
   * @param answer the first 8,192 characters of the reply's JSON
   * @param hidden true if the caller may not read the step's topic
   * @param pending true if the step's service has announced a later reply; otherwise absent
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Step(
      String name,
      int stage,
      boolean pivot,
      StepState state,
      int failures,
      @Nullable String command,
      @Nullable String answer,
      @Nullable Boolean hidden,
      @Nullable Boolean pending) {
    static Step of(SagaEntry.Step it, SagaDetails.Payloads payloads) {
      return new Step(
          it.name(),
          it.stage(),
          it.pivot(),
          it.state(),
          it.failures(),
          nullIfEmpty(payloads.command()),
          nullIfEmpty(payloads.answer()),
          payloads.hidden() ? true : null,
          it.pending() ? true : null);
    }
  }

  /** An event in the saga's history. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Note(Instant at, SagaDetails.Event event, @Nullable String step, @Nullable String text) {}

  /** A proposed action that waits for a second operator. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Proposal(
      SagaWish.Kind wish,
      @Nullable String step,
      @Nullable String answer,
      String operator,
      String reason,
      Instant until) {
    static Proposal of(SagaDetails.Proposal it) {
      SagaWish action = it.wish();
      return new Proposal(
          action.kind(),
          nullIfEmpty(action.step()),
          nullIfEmpty(action.answer()),
          it.operator(),
          it.reason(),
          Instant.ofEpochMilli(it.untilMs()));
    }
  }

  /**
   * A saga with all its retained data.
   *
   * @param notes the last 50 events, oldest first
   * @param unserved the awaited steps to which no service has ever subscribed, once the saga is 10
   *     seconds old
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Details(
      SagaView saga, List<Note> notes, @Nullable Proposal proposal, List<String> unserved) {
    static Details of(SagaDetails all, List<String> unserved) {
      return new Details(
          SagaView.of(all.entry(), all.payloads()),
          all.notes().stream()
              .map(it ->
                  new Note(
                      Instant.ofEpochMilli(it.atMs()),
                      it.event(),
                      nullIfEmpty(it.step()),
                      nullIfEmpty(it.text())))
              .toList(),
          all.proposal().map(Proposal::of).orElse(null),
          unserved);
    }
  }

  static SagaView of(SagaEntry entry) {
    return of(
        entry, Collections.nCopies(entry.steps().size(), new SagaDetails.Payloads("", "", false)));
  }

  private static SagaView of(SagaEntry it, List<SagaDetails.Payloads> payloads) {
    return new SagaView(
        it.id(),
        it.saga(),
        it.key(),
        it.status(),
        Instant.ofEpochMilli(it.startedAtMs()),
        it.status().isOpen() ? null : Instant.ofEpochMilli(it.endedAtMs()),
        nullIfEmpty(it.cause()),
        IntStream.range(0, payloads.size())
            .mapToObj(i -> Step.of(it.steps().get(i), payloads.get(i)))
            .toList());
  }

  private static @Nullable String nullIfEmpty(String text) {
    return text.isEmpty() ? null : text;
  }
}
