package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.Locale;
import java.util.StringJoiner;

/**
 * Builds the messages that sagas send ({@code docs/formats/sagas.md}). Stateless.
 */
public final class Letters {
  /**
   * The maximum total size of the replies in a compose request.
   */
  private static final int MOST_ANSWER_BYTES = 512 << 10;

  private Letters() {}

  /**
   * A message to send.
   * @param tag the action, or the way in which the saga ended
   * @param keys the keys by which operators find the message, separated by spaces
   */
  public record Letter(String topic, String tag, String keys, String body) {}

  static String endTopic(String saga) {
    return saga + "-ended";
  }

  static String composeTopic(String saga) {
    return saga + "-compose";
  }

  static Letter command(Saga saga, Step step, Action action, Payloads payloads) {
    StringBuilder body = begin(saga);
    add(body, "step", SagaJson.quote(step.name()));
    add(
        body,
        "id",
        SagaJson.quote(Digests.of(saga.origin.secret(), "id", Integer.toString(step.number))));
    add(body, "action", SagaJson.quote(action.word()));
    add(
        body,
        "place",
        SagaJson.quote(step.plan.place().name().toLowerCase(Locale.ROOT).replace('_', '-')));
    add(body, "token", SagaJson.quote(Token.of(saga, step.number, action).text()));
    if (action == Action.COMPOSE) {
      add(body, "input", required(payloads, Payloads.input(saga.id())));
      addAnswers(body, saga, step, payloads);
      return letter(saga, composeTopic(saga.origin.name()), action.word(), body);
    }
    add(body, "command", required(payloads, Payloads.command(saga.id(), step.number)));
    if (step.has(Step.Mark.ANSWERED)) {
      add(body, "answer", required(payloads, Payloads.answer(saga.id(), step.number)));
    }
    return letter(saga, step.name(), action.word(), body);
  }

  /**
   * Adds the replies of earlier stages. Parallel steps are excluded, because the presence of their replies would depend on timing.
   */
  private static void addAnswers(StringBuilder body, Saga saga, Step step, Payloads payloads) {
    StringJoiner answers = new StringJoiner(",", "{", "}");
    StringJoiner tooLarge = new StringJoiner(",", "[", "]");
    long bytes = 0;
    for (Step earlier : saga.steps) {
      if (earlier.plan.stage() < step.plan.stage() && earlier.state == StepState.DONE) {
        String answer = required(payloads, Payloads.answer(saga.id(), earlier.number));
        int size = answer.getBytes(UTF_8).length;
        if (bytes + size <= MOST_ANSWER_BYTES) {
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

  static Letter end(Saga saga) {
    boolean complete = saga.phase == Saga.Phase.COMPLETE;
    StringBuilder body = begin(saga);
    add(body, "complete", Boolean.toString(complete));
    add(body, "step", SagaJson.quote(saga.causeStep));
    add(body, "reason", SagaJson.quote(saga.cause));
    return letter(saga, endTopic(saga.origin.name()), complete ? "complete" : "undone", body);
  }

  private static StringBuilder begin(Saga saga) {
    StringBuilder body = new StringBuilder("{\"saga\":").append(SagaJson.quote(saga.origin.name()));
    add(body, "key", SagaJson.quote(saga.origin.key()));
    return body;
  }

  private static void add(StringBuilder body, String name, String json) {
    body.append(",\"").append(name).append("\":").append(json);
  }

  private static Letter letter(Saga saga, String topic, String tag, StringBuilder body) {
    String key = saga.origin.key();
    return new Letter(topic, tag, key.contains(" ") ? saga.id() : key, body.append('}').toString());
  }

  private static String required(Payloads payloads, String key) {
    return payloads
        .find(key)
        .orElseThrow(
            () -> new IllegalStateException("the store has lost the row " + key + " of a saga"));
  }
}
