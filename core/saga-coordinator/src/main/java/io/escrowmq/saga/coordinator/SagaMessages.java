package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/** Builds the messages that sagas send ({@code docs/formats/sagas.md}). Stateless. */
public final class SagaMessages {

  private static final String BODY_START = "{\"saga\":";
  private static final Pattern COMMAND_OR_END =
      Pattern.compile(
          "\\{'saga':TEXT,'key':TEXT,('step':TEXT,'id':TEXT,'action':|'complete':\\w+,'step':TEXT,'reason':)"
              .replace("TEXT", "'(?:[^'\\\\]++|\\\\.)*+'")
              .replace('\'', '"'));

  /** The maximum total size of the step replies in a compose request or an end message. */
  private static final int MAX_ANSWER_BYTES = 512 << 10;

  private SagaMessages() {}

  /**
   * A message to send.
   *
   * @param tag the action, or the way in which the saga ended
   * @param keys the keys by which operators find the message, separated by spaces
   * @param headers the headers of the saga's start, as a properties text
   */
  public record OutgoingMessage(
      String topic, String tag, String keys, String headers, String body) {}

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
    add(body, "place", SagaJson.quote(wireName(stepProgress.plan.place())));
    add(
        body,
        "token",
        SagaJson.quote(CommandToken.of(sagaInstance, stepProgress.number, action).text()));
    add(body, "attempt", Integer.toString(stepProgress.attempt()));
    if (action == StepAction.COMPOSE) {
      add(body, "input", required(payloadStore, PayloadStore.input(sagaInstance.id())));
      addAnswers(body, sagaInstance, earlierSteps(sagaInstance, stepProgress), payloadStore);
      return message(
          sagaInstance,
          composeTopic(sagaInstance.origin.name()),
          action.wireName(),
          body,
          payloadStore);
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
    return message(sagaInstance, stepProgress.name(), action.wireName(), body, payloadStore);
  }

  /**
   * Returns the completed steps of earlier stages. Parallel steps are excluded, because the
   * presence of their replies would depend on timing.
   */
  private static List<StepProgress> earlierSteps(SagaInstance sagaInstance, StepProgress current) {
    return sagaInstance.steps.stream()
        .filter(it -> it.plan.stage() < current.plan.stage() && it.state == StepState.DONE)
        .toList();
  }

  private static void addAnswers(
      StringBuilder body,
      SagaInstance sagaInstance,
      List<StepProgress> steps,
      PayloadStore payloadStore) {
    StringJoiner answers = new StringJoiner(",", "{", "}");
    StringJoiner tooLarge = new StringJoiner(",", "[", "]");
    long bytes = 0;
    for (StepProgress step : steps) {
      String answer = required(payloadStore, PayloadStore.answer(sagaInstance.id(), step.number));
      int size = answer.getBytes(UTF_8).length;
      if (bytes + size <= MAX_ANSWER_BYTES) {
        bytes += size;
        answers.add(SagaJson.quote(step.name()) + ":" + answer);
      } else {
        tooLarge.add(SagaJson.quote(step.name()));
      }
    }
    add(body, "answers", answers.toString());
    add(body, "tooLarge", tooLarge.toString());
  }

  /**
   * Builds the end message, which reports the outcome of a saga.
   *
   * @param repeated true if the message responds to a later start with the same key
   */
  static OutgoingMessage end(
      SagaInstance sagaInstance, PayloadStore payloadStore, boolean repeated) {
    StringBuilder body = outcome(sagaInstance);
    if (sagaInstance.detailedEnd || repeated) {
      addAnswers(body, sagaInstance, answeredSteps(sagaInstance), payloadStore);
    }
    if (repeated) {
      add(body, "repeated", "true");
    }
    return message(
        sagaInstance,
        endTopic(sagaInstance.origin.name()),
        wireName(sagaInstance.phase),
        body,
        payloadStore);
  }

  private static StringBuilder outcome(SagaInstance sagaInstance) {
    StringBuilder body = begin(sagaInstance);
    add(body, "complete", Boolean.toString(sagaInstance.phase == SagaInstance.Phase.COMPLETE));
    add(body, "step", SagaJson.quote(sagaInstance.causeStep));
    add(body, "reason", SagaJson.quote(sagaInstance.cause));
    return body;
  }

  private static List<StepProgress> answeredSteps(SagaInstance sagaInstance) {
    return sagaInstance.steps.stream()
        .filter(it -> it.state == StepState.DONE || it.has(StepProgress.Mark.ANSWERED))
        .toList();
  }

  /** Returns the state of a saga as JSON, for the application that started the saga. */
  public static String report(SagaInstance sagaInstance, PayloadStore payloadStore) {
    StringBuilder body = begin(sagaInstance);
    add(body, "status", SagaJson.quote(wireName(sagaInstance.status())));
    add(body, "digest", SagaJson.quote(sagaInstance.origin.digest()));
    StringJoiner steps = new StringJoiner(",", "[", "]");
    for (StepProgress step : sagaInstance.steps) {
      StringBuilder one = new StringBuilder("{\"name\":").append(SagaJson.quote(step.name()));
      add(one, "state", SagaJson.quote(wireName(step.state)));
      add(one, "pending", Boolean.toString(step.has(StepProgress.Mark.PENDING)));
      add(one, "failures", Integer.toString(step.failures));
      steps.add(one.append('}'));
    }
    add(body, "steps", steps.toString());
    if (!sagaInstance.isOpen()) {
      StringBuilder end = outcome(sagaInstance);
      addAnswers(end, sagaInstance, answeredSteps(sagaInstance), payloadStore);
      add(body, "end", end.append('}').toString());
    }
    return body.append('}').toString();
  }

  /**
   * Whether a body begins like a command or an end message. Does not move the buffer's position.
   */
  public static boolean isCommandOrEnd(ByteBuffer body) {
    for (int i = 0; i < BODY_START.length(); i++) {
      if (i >= body.remaining() || body.get(body.position() + i) != BODY_START.charAt(i)) {
        return false;
      }
    }
    return COMMAND_OR_END.matcher(UTF_8.decode(body.duplicate())).lookingAt();
  }

  private static String wireName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static StringBuilder begin(SagaInstance sagaInstance) {
    StringBuilder body =
        new StringBuilder(BODY_START).append(SagaJson.quote(sagaInstance.origin.name()));
    add(body, "key", SagaJson.quote(sagaInstance.origin.key()));
    return body;
  }

  private static void add(StringBuilder body, String name, String json) {
    body.append(",\"").append(name).append("\":").append(json);
  }

  private static OutgoingMessage message(
      SagaInstance sagaInstance,
      String topic,
      String tag,
      StringBuilder body,
      PayloadStore payloadStore) {
    String key = sagaInstance.origin.key();
    String headers =
        sagaInstance.hasHeaders
            ? required(payloadStore, PayloadStore.headers(sagaInstance.id()))
            : "";
    return new OutgoingMessage(
        topic,
        tag,
        key.contains(" ") ? sagaInstance.id() : key,
        headers,
        body.append('}').toString());
  }

  private static String required(PayloadStore payloadStore, String key) {
    return payloadStore
        .find(key)
        .orElseThrow(
            () -> new IllegalStateException("the store has lost the row " + key + " of a saga"));
  }
}
