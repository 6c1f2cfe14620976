package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/** Builds the messages that sagas send ({@code docs/internals/formats/sagas.md}). Stateless. */
public final class SagaMessages {

  private static final String END_SUFFIX = "-ended";
  private static final String BODY_START = "{\"saga\":";
  private static final Pattern COMMAND_OR_END =
      Pattern.compile(
          "\\{'saga':TEXT,'key':TEXT,('step':TEXT,'id':TEXT,'action':|'complete':\\w+,'step':TEXT,'reason':)"
              .replace("TEXT", "'(?:[^'\\\\]++|\\\\.)*+'")
              .replace('\'', '"'));

  /** Quotes within a key are escaped, so the first match is the command's own field. */
  private static final Pattern TOKEN =
      Pattern.compile(",\"place\":\"[a-z-]+\",\"token\":\"([^\"]+)\"");

  /** Marks the ids whose content inboxes do not compare. */
  private static final String END_ID_PREFIX = "F0DE5A6A";

  /** The maximum total size of the step replies in a compose request or an end message. */
  private static final int MAX_ANSWER_BYTES = 512 << 10;

  private SagaMessages() {}

  /**
   * A message to send.
   *
   * @param tag the action, or the way in which the saga ended
   * @param keys the keys by which operators find the message, separated by spaces
   * @param headers the headers of the saga's start, as a properties text
   * @param id empty if the broker generates the id
   */
  public record OutgoingMessage(
      String topic, String tag, String keys, String headers, String body, Optional<String> id) {

    OutgoingMessage withId(String fixed) {
      return new OutgoingMessage(topic, tag, keys, headers, body, Optional.of(fixed));
    }
  }

  static String endTopic(String saga) {
    return saga + END_SUFFIX;
  }

  /** Returns the name of the saga that would send its end messages to a topic. */
  public static Optional<String> sagaEndingIn(String topic) {
    return topic.endsWith(END_SUFFIX)
        ? Optional.of(topic.substring(0, topic.length() - END_SUFFIX.length()))
        : Optional.empty();
  }

  static String composeTopic(String saga) {
    return saga + "-compose";
  }

  static OutgoingMessage command(
      SagaInstance saga, StepProgress step, StepAction action, PayloadStore payloads) {
    // A recheck repeats "do", because a step without a database refuses every "settle". Its
    // token separates the recheck's reply from duplicates of the first reply, and its answer keeps
    // a service that lacks the step's row from running the step again.
    String name = (step.isRechecking() ? StepAction.DO : action).wireName();
    StringBuilder body = begin(saga);
    add(body, "step", SagaJson.quote(step.name()));
    add(
        body,
        "id",
        SagaJson.quote(SagaDigests.of(saga.origin.secret(), "id", Integer.toString(step.number))));
    add(body, "action", SagaJson.quote(name));
    add(body, "place", SagaJson.quote(wireName(step.plan.place())));
    add(body, "token", SagaJson.quote(CommandToken.of(saga, step.number, action).text()));
    // A step's limit of attempts must not refuse a step that is done.
    if (!step.isRechecking()) {
      add(body, "attempt", Integer.toString(step.attempt()));
    }
    // A step without a database cannot look up whether it has run.
    if (name.equals("settle") && (saga.isRestored() || saga.undo.cancelledAtStart)) {
      add(body, "earlier", saga.isRestored() ? "\"unknown\"" : "\"none\"");
    }
    if (action == StepAction.COMPOSE) {
      add(body, "input", required(payloads, PayloadStore.input(saga.id())));
      addAnswers(body, saga, earlierSteps(saga, step), payloads);
      return message(saga, composeTopic(saga.origin.name()), name, body, payloads);
    }
    add(body, "command", required(payloads, PayloadStore.command(saga.id(), step.number)));
    if (step.has(StepProgress.Mark.ANSWERED)) {
      add(body, "answer", required(payloads, PayloadStore.answer(saga.id(), step.number)));
    }
    return message(saga, step.name(), name, body, payloads);
  }

  /**
   * Returns the completed steps of earlier stages. Parallel steps are excluded, because the
   * presence of their replies would depend on timing.
   */
  private static List<StepProgress> earlierSteps(SagaInstance saga, StepProgress current) {
    return saga.steps.stream()
        .filter(it -> it.plan.stage() < current.plan.stage() && it.state == StepState.DONE)
        .toList();
  }

  private static void addAnswers(
      StringBuilder body, SagaInstance saga, List<StepProgress> steps, PayloadStore payloads) {
    StringJoiner answers = new StringJoiner(",", "{", "}");
    StringJoiner tooLarge = new StringJoiner(",", "[", "]");
    long bytes = 0;
    for (StepProgress step : steps) {
      String answer = required(payloads, PayloadStore.answer(saga.id(), step.number));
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

  /** Builds the end message, which reports the outcome of a saga. */
  static OutgoingMessage end(SagaInstance saga, PayloadStore payloads) {
    StringBuilder body = outcome(saga);
    if (saga.detailedEnd) {
      addAnswers(body, saga, answeredSteps(saga), payloads);
    }
    return message(saga, endTopic(saga.origin.name()), wireName(saga.phase), body, payloads)
        .withId(endId(saga));
  }

  /**
   * A restored store ends the saga again, and inboxes must drop that message if the outcome is the
   * same. The body can differ, because an undone step refuses its repeated command.
   */
  private static String endId(SagaInstance saga) {
    String digest = SagaDigests.of(saga.origin.secret(), "end", wireName(saga.phase));
    return END_ID_PREFIX + digest.substring(END_ID_PREFIX.length()).toUpperCase(Locale.ROOT);
  }

  private static StringBuilder outcome(SagaInstance saga) {
    StringBuilder body = begin(saga);
    add(body, "complete", Boolean.toString(saga.phase == SagaInstance.Phase.COMPLETE));
    add(body, "step", SagaJson.quote(saga.undo.step));
    add(body, "reason", SagaJson.quote(saga.undo.reason));
    if (saga.phase == SagaInstance.Phase.UNDONE) {
      add(body, "cause", SagaJson.quote(Objects.requireNonNull(saga.undo.cause).name()));
    }
    return body;
  }

  private static List<StepProgress> answeredSteps(SagaInstance saga) {
    return saga.steps.stream()
        .filter(it -> it.state == StepState.DONE || it.has(StepProgress.Mark.ANSWERED))
        .toList();
  }

  /** Returns the state of a saga as JSON, for the application that started the saga. */
  public static String report(SagaInstance saga, PayloadStore payloads) {
    StringBuilder body = begin(saga);
    add(body, "status", SagaJson.quote(wireName(saga.status())));
    add(body, "digest", SagaJson.quote(saga.origin.digest()));
    StringJoiner steps = new StringJoiner(",", "[", "]");
    for (StepProgress step : saga.steps) {
      StringBuilder one = new StringBuilder("{\"name\":").append(SagaJson.quote(step.name()));
      add(one, "state", SagaJson.quote(wireName(step.state)));
      add(one, "pending", Boolean.toString(step.has(StepProgress.Mark.PENDING)));
      add(one, "failures", Integer.toString(step.failures));
      addPlan(one, saga, step);
      steps.add(one.append('}'));
    }
    add(body, "steps", steps.toString());
    if (!saga.isOpen()) {
      StringBuilder end = outcome(saga);
      addAnswers(end, saga, answeredSteps(saga), payloads);
      add(body, "end", end.append('}').toString());
    }
    return body.append('}').toString();
  }

  /** Adds the fields with which the start message set the step's position and time limit. */
  private static void addPlan(StringBuilder body, SagaInstance saga, StepProgress step) {
    if (step.number > 0 && saga.steps.get(step.number - 1).plan.stage() == step.plan.stage()) {
      add(body, "together", "true");
    }
    if (step.plan.place() == StepPlan.Place.PIVOT) {
      add(body, "pivot", "true");
    }
    if (step.limitIsExplicit || step.plan.withinMs() != SagaMessageParser.DEFAULT_WITHIN_MS) {
      add(body, "withinMs", Long.toString(step.plan.withinMs()));
    }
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

  /** Returns the token of a command; empty for any other body. */
  public static Optional<CommandToken> tokenOf(ByteBuffer body) {
    return isCommandOrEnd(body)
        ? TOKEN
            .matcher(UTF_8.decode(body.duplicate()))
            .results()
            .findFirst()
            .flatMap(it -> CommandToken.parse(it.group(1)))
        : Optional.empty();
  }

  private static String wireName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static StringBuilder begin(SagaInstance saga) {
    StringBuilder body = new StringBuilder(BODY_START).append(SagaJson.quote(saga.origin.name()));
    add(body, "key", SagaJson.quote(saga.origin.key()));
    return body;
  }

  private static void add(StringBuilder body, String name, String json) {
    body.append(",\"").append(name).append("\":").append(json);
  }

  private static OutgoingMessage message(
      SagaInstance saga, String topic, String tag, StringBuilder body, PayloadStore payloads) {
    String key = saga.origin.key();
    String headers = saga.hasHeaders ? required(payloads, PayloadStore.headers(saga.id())) : "";
    return new OutgoingMessage(
        topic,
        tag,
        key.contains(" ") ? saga.id() : key,
        headers,
        body.append('}').toString(),
        Optional.empty());
  }

  private static String required(PayloadStore payloads, String key) {
    return payloads
        .find(key)
        .orElseThrow(
            () -> new IllegalStateException("the store has lost the row " + key + " of a saga"));
  }
}
