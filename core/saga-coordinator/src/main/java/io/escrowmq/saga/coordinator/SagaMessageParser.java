package io.escrowmq.saga.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.MessageFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Parses starts, cancellations and replies ({@code docs/internals/formats/sagas.md}). Stateless.
 */
public final class SagaMessageParser {
  /**
   * The maximum size of a whole message after decompression. Together with the limits on payloads
   * and steps, this limit ensures that the effects of one event fit into a batch.
   */
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  private static final int MAX_PAYLOAD_BYTES = 256 << 10;
  private static final int MAX_STEPS = 64;
  private static final int MAX_PARALLEL_STEPS = 16;
  private static final int MAX_KEY_LENGTH = 255;
  static final long DEFAULT_WITHIN_MS = Duration.ofHours(1).toMillis();
  private static final long MIN_WITHIN_MS = 1_000;
  static final long MAX_WITHIN_MS = Duration.ofDays(30).toMillis();
  private static final long MAX_RETRY_AFTER_MS = Duration.ofDays(1).toMillis();
  private static final int MAX_SERVICE_LENGTH = 200;
  private static final Map<String, SagaInputMessage.Result> RESULTS =
      Map.of(
          "done", SagaInputMessage.Result.DONE,
          "refused", SagaInputMessage.Result.REFUSED,
          "failed", SagaInputMessage.Result.FAILED,
          "pending", SagaInputMessage.Result.PENDING);
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_|-]{1,100}");
  private static final String NULL = "null";

  private SagaMessageParser() {}

  /**
   * Parses the body of a message.
   *
   * @param systemFlag the message's system flag, which says whether the body is compressed
   * @throws IllegalArgumentException with a description of the problem
   */
  public static SagaInputMessage read(ByteBuffer body, int systemFlag) {
    String text = text(body, (systemFlag & MessageFormat.FLAG_COMPRESSED) != 0);
    JsonObject fields = SagaJson.object("the message", text);
    SagaInputMessage input =
        fields.has("token")
            ? answer(fields)
            : fields.has("cancel") ? cancel(fields) : start(fields, text);
    fields.rejectUnknownMembers();
    return input;
  }

  /**
   * Validates a reply that an operator typed, and returns it without surrounding whitespace.
   *
   * @throws IllegalArgumentException if it is not JSON
   */
  public static String manualReply(String json) {
    return SagaJson.single("the answer", json);
  }

  private static String text(ByteBuffer body, boolean compressed) {
    ByteBuffer plain = compressed ? decompress(body) : body.duplicate();
    if (plain.remaining() > MAX_MESSAGE_BYTES) {
      throw new IllegalArgumentException("the message is larger than 1 MiB");
    }
    try {
      String text = UTF_8.newDecoder().decode(plain).toString();
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("the message is not valid UTF-8", e);
    }
  }

  private static ByteBuffer decompress(ByteBuffer body) {
    if (!CompressionFormat.isZlib(body)) {
      throw new IllegalArgumentException(
          "the message is compressed with an algorithm other than zlib");
    }
    try {
      return ByteBuffer.wrap(CompressionFormat.ZLIB.prefix(body, MAX_MESSAGE_BYTES + 1));
    } catch (IOException e) {
      throw new IllegalArgumentException("the message cannot be decompressed", e);
    }
  }

  private static SagaInputMessage.Answer answer(JsonObject fields) {
    CommandToken token =
        CommandToken.parse(required(fields, "token"))
            .orElseThrow(
                () -> new IllegalArgumentException("\"token\" is not a valid command token"));
    SagaInputMessage.Result result = result(fields);
    SagaInputMessage.Options options = options(fields, result);
    boolean composing = token.action() == StepAction.COMPOSE;
    return switch (result) {
      case DONE ->
          new SagaInputMessage.Answer(
              token,
              result,
              payload(fields, "done"),
              fields.flag("confirm"),
              composing ? name(fields, "step") : "",
              options);
      case REFUSED ->
          new SagaInputMessage.Answer(
              token, result, required(fields, "refused"), fields.flag("undo"), "", options);
      case FAILED ->
          new SagaInputMessage.Answer(
              token, result, required(fields, "failed"), false, "", options);
      case PENDING -> {
        if (composing || !fields.flag("pending")) {
          throw new IllegalArgumentException(
              "\"pending\" must be true, and is not allowed in the reply to a compose request");
        }
        yield new SagaInputMessage.Answer(token, result, "", fields.flag("again"), "", options);
      }
    };
  }

  private static SagaInputMessage.Result result(JsonObject fields) {
    SagaInputMessage.Result found = null;
    int count = 0;
    for (Map.Entry<String, SagaInputMessage.Result> result : RESULTS.entrySet()) {
      if (fields.has(result.getKey())) {
        found = result.getValue();
        count++;
      }
    }
    if (found == null || count > 1) {
      throw new IllegalArgumentException(
          "a reply must have exactly one of \"done\", \"refused\", \"failed\" and \"pending\"");
    }
    return found;
  }

  private static SagaInputMessage.Options options(
      JsonObject fields, SagaInputMessage.Result result) {
    return new SagaInputMessage.Options(
        (int) fields.number("attempt", 0, 1, Integer.MAX_VALUE),
        result == SagaInputMessage.Result.FAILED
            ? fields.number("retryAfterMs", -1, 0, MAX_RETRY_AFTER_MS)
            : -1,
        serviceText(fields, "service"),
        serviceText(fields, "serviceName"));
  }

  private static String serviceText(JsonObject fields, String member) {
    String text = fields.textOr(member, "");
    if (text.length() > MAX_SERVICE_LENGTH) {
      throw new IllegalArgumentException(
          "\"" + member + "\" has more than " + MAX_SERVICE_LENGTH + " characters");
    }
    return text;
  }

  private static SagaInputMessage.Cancel cancel(JsonObject fields) {
    SagaInputMessage.Cancel cancel =
        new SagaInputMessage.Cancel(
            name(fields, "saga"), required(fields, "key"), required(fields, "cancel"));
    checkKey(cancel.key());
    SagaCancellation.checkReason(cancel.reason());
    return cancel;
  }

  private static SagaInputMessage.Start start(JsonObject fields, String text) {
    String saga = name(fields, "saga");
    String key = required(fields, "key");
    checkKey(key);
    Set<String> explicitLimits = new HashSet<>();
    List<StepPlan> steps = new ArrayList<>();
    Map<String, String> commands = new HashMap<>();
    List<String> items = fields.texts("steps");
    if (items.size() > MAX_STEPS) {
      throw new IllegalArgumentException("the message has more than " + MAX_STEPS + " steps");
    }
    for (String item : items) {
      JsonObject step = SagaJson.object("step " + (steps.size() + 1), item);
      steps.add(step(step, steps, commands));
      if (step.has("withinMs")) {
        explicitLimits.add(steps.getLast().name());
      }
    }
    if (steps.isEmpty()) {
      throw new IllegalArgumentException("a saga must have at least one step");
    }
    for (String own :
        List.of(SagaMessages.endTopic(saga), SagaMessages.composeTopic(saga), SagaDesk.TOPIC)) {
      if (steps.stream().anyMatch(step -> step.name().equals(own))) {
        throw new IllegalArgumentException(
            "a step of this saga cannot use the reserved name " + own);
      }
    }
    return new SagaInputMessage.Start(
        saga,
        key,
        List.copyOf(steps),
        Map.copyOf(commands),
        payload(fields, "input"),
        SagaDigests.of(text.strip()),
        explicitLimits);
  }

  private static void checkKey(String key) {
    if (key.isEmpty()
        || key.length() > MAX_KEY_LENGTH
        || key.codePoints().anyMatch(SagaMessageParser::isIllegalInKey)) {
      throw new IllegalArgumentException(
          "\"key\" must have 1 to " + MAX_KEY_LENGTH + " characters, and no control characters");
    }
  }

  /**
   * Whether the code point is a control character or an unpaired surrogate. UTF-8 cannot encode an
   * unpaired surrogate, so two different keys could become equal when stored.
   */
  private static boolean isIllegalInKey(int codePoint) {
    return Character.isISOControl(codePoint) || Character.getType(codePoint) == Character.SURROGATE;
  }

  private static StepPlan step(
      JsonObject fields, List<StepPlan> before, Map<String, String> commands) {
    String name = name(fields, "name");
    if (before.stream().anyMatch(other -> other.name().equals(name))) {
      throw new IllegalArgumentException("two steps are called " + name);
    }
    boolean composed = fields.flag("compose");
    if (composed == fields.has("command")) {
      throw new IllegalArgumentException(
          "step " + name + " must have either a \"command\" or \"compose\":true, but not both");
    }
    String command = payload(fields, "command");
    if (!command.equals(NULL)) {
      commands.put(name, command);
    }
    StepPlan.Place place = place(name, fields.flag("pivot"), before);
    int stage =
        fields.flag("together")
            ? sharedStage(name, place, before)
            : before.isEmpty() ? 0 : before.getLast().stage() + 1;
    long withinMs = fields.number("withinMs", DEFAULT_WITHIN_MS, MIN_WITHIN_MS, MAX_WITHIN_MS);
    fields.rejectUnknownMembers();
    return new StepPlan(name, stage, place, composed, withinMs);
  }

  private static StepPlan.Place place(String name, boolean pivot, List<StepPlan> before) {
    boolean past = !before.isEmpty() && before.getLast().place() != StepPlan.Place.BEFORE_PIVOT;
    if (past && pivot) {
      throw new IllegalArgumentException(
          "step " + name + " is a second pivot, but a saga can have only one");
    }
    if (past) {
      return StepPlan.Place.AFTER_PIVOT;
    }
    return pivot ? StepPlan.Place.PIVOT : StepPlan.Place.BEFORE_PIVOT;
  }

  private static int sharedStage(String name, StepPlan.Place place, List<StepPlan> before) {
    if (before.isEmpty() || before.getLast().place() != place) {
      throw new IllegalArgumentException(
          "step "
              + name
              + " cannot run together with the previous step: there is no previous step, or"
              + " one of the two is the pivot");
    }
    int stage = before.getLast().stage();
    if (before.stream().filter(other -> other.stage() == stage).count() == MAX_PARALLEL_STEPS) {
      throw new IllegalArgumentException(
          "more than " + MAX_PARALLEL_STEPS + " steps would run in parallel");
    }
    return stage;
  }

  /** Returns the value of a required string member. The value may be empty. */
  private static String required(JsonObject fields, String member) {
    return fields.optionalText(member).orElseThrow(() -> fields.missing(member));
  }

  private static String name(JsonObject fields, String member) {
    String name = required(fields, member);
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "\"" + member + "\" must have 1 to 100 characters of a-z, A-Z, 0-9, -, _ and |");
    }
    return name;
  }

  private static String payload(JsonObject fields, String member) {
    String json = fields.textOr(member, NULL);
    if (json.getBytes(UTF_8).length > MAX_PAYLOAD_BYTES) {
      throw new IllegalArgumentException("\"" + member + "\" is larger than 256 KiB");
    }
    return json;
  }
}
