package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.Locale;
import java.util.StringJoiner;

/** Builds the messages that sagas send ({@code docs/formats/sagas.md}). Stateless. */
public final class SagaMessages {
  /** The maximum total size of the replies in a compose request. */
  private static final int MAX_ANSWER_BYTES = 512 << 10;

  private SagaMessages() {}

  /**
   * A message to send.
   *
   * @param tag the action, or the way in which the saga ended
   * @param keys the keys by which operators find the message, separated by spaces
   */
  public record OutgoingMessage(String topic, String tag, String keys, String body) {}

  static String endTopic(String saga) {
    return saga + "-ended";
  }

  static String composeTopic(String saga) {
    return saga + "-compose";
  }

  static OutgoingMessage command(
      SagaInstance sagaInstance,
      StepProgress stepProgress,
      StepAction action,
      PayloadStore payloadStore) {
    StringBuilder body = begin(sagaInstance);
    add(body, "step", SagaJson.quote(stepProgress.name()));
    add(
        body,
        "id",
        SagaJson.quote(
            SagaDigests.of(
                sagaInstance.origin.secret(), "id", Integer.toString(stepProgress.number))));
    add(body, "action", SagaJson.quote(action.wireName()));
    add(
        body,
        "place",
        SagaJson.quote(
            stepProgress.plan.place().name().toLowerCase(Locale.ROOT).replace('_', '-')));
    add(
        body,
        "token",
        SagaJson.quote(CommandToken.of(sagaInstance, stepProgress.number, action).text()));
    if (action == StepAction.COMPOSE) {
      add(body, "input", required(payloadStore, PayloadStore.input(sagaInstance.id())));
      addAnswers(body, sagaInstance, stepProgress, payloadStore);
      return message(
          sagaInstance, composeTopic(sagaInstance.origin.name()), action.wireName(), body);
    }
    add(
        body,
        "command",
        required(payloadStore, PayloadStore.command(sagaInstance.id(), stepProgress.number)));
    if (stepProgress.has(StepProgress.Mark.ANSWERED)) {
      add(
          body,
          "answer",
          required(payloadStore, PayloadStore.answer(sagaInstance.id(), stepProgress.number)));
    }
    return message(sagaInstance, stepProgress.name(), action.wireName(), body);
  }

  /**
   * Adds the replies of earlier stages. Parallel steps are excluded, because the presence of their
   * replies would depend on timing.
   */
  private static void addAnswers(
      StringBuilder body,
      SagaInstance sagaInstance,
      StepProgress stepProgress,
      PayloadStore payloadStore) {
    StringJoiner answers = new StringJoiner(",", "{", "}");
    StringJoiner tooLarge = new StringJoiner(",", "[", "]");
    long bytes = 0;
    for (StepProgress earlier : sagaInstance.steps) {
      if (earlier.plan.stage() < stepProgress.plan.stage() && earlier.state == StepState.DONE) {
        String answer =
            required(payloadStore, PayloadStore.answer(sagaInstance.id(), earlier.number));
        int size = answer.getBytes(UTF_8).length;
        if (bytes + size <= MAX_ANSWER_BYTES) {
          bytes += size;
          answers.add(SagaJson.quote(earlier.name()) + ":" + answer);
        } else {
          tooLarge.add(SagaJson.quote(earlier.name()));
        }
      }
    }
    add(body, "answers", answers.toString());
    add(body, "tooLarge", tooLarge.toString());
  }

  static OutgoingMessage end(SagaInstance sagaInstance) {
    boolean complete = sagaInstance.phase == SagaInstance.Phase.COMPLETE;
    StringBuilder body = begin(sagaInstance);
    add(body, "complete", Boolean.toString(complete));
    add(body, "step", SagaJson.quote(sagaInstance.causeStep));
    add(body, "reason", SagaJson.quote(sagaInstance.cause));
    return message(
        sagaInstance, endTopic(sagaInstance.origin.name()), complete ? "complete" : "undone", body);
  }

  private static StringBuilder begin(SagaInstance sagaInstance) {
    StringBuilder body =
        new StringBuilder("{\"saga\":").append(SagaJson.quote(sagaInstance.origin.name()));
    add(body, "key", SagaJson.quote(sagaInstance.origin.key()));
    return body;
  }

  private static void add(StringBuilder body, String name, String json) {
    body.append(",\"").append(name).append("\":").append(json);
  }

  private static OutgoingMessage message(
      SagaInstance sagaInstance, String topic, String tag, StringBuilder body) {
    String key = sagaInstance.origin.key();
    return new OutgoingMessage(
        topic, tag, key.contains(" ") ? sagaInstance.id() : key, body.append('}').toString());
  }

  private static String required(PayloadStore payloadStore, String key) {
    return payloadStore
        .find(key)
        .orElseThrow(
            () -> new IllegalStateException("the store has lost the row " + key + " of a saga"));
  }
}
