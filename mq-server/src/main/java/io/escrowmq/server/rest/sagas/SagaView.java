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
 * @param saga its name
 * @param endedAt absent while it is open
 * @param cause why it turned back; absent if it did not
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
   * A step. Command and answer are told for a single saga only.
   *
   * @param stage steps with one number run side by side
   * @param failures of what it is asked at the moment
   * @param command the first 8,192 characters of its JSON
   * @param answer the same
   * @param hidden true if the caller may not read the step's topic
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
      @Nullable Boolean hidden) {
    static Step of(SagaEntry.Step it, SagaDetails.Payloads payloads) {
      return new Step(
          it.name(),
          it.stage(),
          it.pivot(),
          it.state(),
          it.failures(),
          present(payloads.command()),
          present(payloads.answer()),
          payloads.hidden() ? true : null);
    }
  }

  /** Something that happened. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Note(Instant at, SagaDetails.Event event, @Nullable String step, @Nullable String text) {}

  /** A wish that waits for a second operator. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Proposal(
      SagaWish.Kind wish,
      @Nullable String step,
      @Nullable String answer,
      String operator,
      String reason,
      Instant until) {
    static Proposal of(SagaDetails.Proposal it) {
      SagaWish wish = it.wish();
      return new Proposal(
          wish.kind(),
          present(wish.step()),
          present(wish.answer()),
          it.operator(),
          it.reason(),
          Instant.ofEpochMilli(it.untilMs()));
    }
  }

  /**
   * A saga with all that is kept of it.
   *
   * @param notes the last 50, oldest first
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Details(SagaView saga, List<Note> notes, @Nullable Proposal proposal) {
    static Details of(SagaDetails all) {
      return new Details(
          SagaView.of(all.entry(), all.payloads()),
          all.notes().stream()
              .map(it ->
                  new Note(
                      Instant.ofEpochMilli(it.atMs()),
                      it.event(),
                      present(it.step()),
                      present(it.text())))
              .toList(),
          all.proposal().map(Proposal::of).orElse(null));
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
        present(it.cause()),
        IntStream.range(0, payloads.size())
            .mapToObj(i -> Step.of(it.steps().get(i), payloads.get(i)))
            .toList());
  }

  private static @Nullable String present(String text) {
    return text.isEmpty() ? null : text;
  }
}
