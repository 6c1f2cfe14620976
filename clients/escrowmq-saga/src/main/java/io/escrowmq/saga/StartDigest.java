package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.JsonElement;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/**
 * Compares a start message with the start of an existing saga. The server reports a digest of the
 * whole first start, which also covers the steps' positions and time limits. These may change
 * between two versions of an application, so the new commands are put into the reported plan before
 * they are hashed.
 *
 * @param report the server's report of the saga
 */
record StartDigest(JsonMembers report) {
  private static final int DIGEST_BYTES = 16;

  /** The fields that follow a step's command, in the order of {@link Saga#startOf}. */
  private static final List<String> PLAN_FIELDS = List.of("together", "pivot", "withinMs");

  private static final String LEFT_OUT = ",\"command\":null";

  /** Whether the saga was started with the commands and the input of this start message. */
  boolean hasCommandsOf(String message) {
    String expected = report.text("digest");
    // The first comparison also works with an older server, which reports no plan.
    return expected.equals(digest(message))
        || inReportedPlan(JsonMembers.of(message))
            .map(StartDigest::digest)
            .filter(expected::equals)
            .isPresent();
  }

  /** Returns empty if the start has a command for a step that the reported plan lacks. */
  private Optional<String> inReportedPlan(JsonMembers start) {
    Map<String, String> commands = new HashMap<>();
    for (JsonMembers step : stepsOf(start)) {
      commands.put(step.json("name"), fields(step, List.of("command", "compose")));
    }
    StringJoiner steps = new StringJoiner(",", "[", "]");
    for (JsonMembers step : stepsOf(report)) {
      String command = Objects.requireNonNullElse(commands.remove(step.json("name")), LEFT_OUT);
      steps.add("{\"name\":" + step.json("name") + command + fields(step, PLAN_FIELDS) + "}");
    }
    String head = "{\"saga\":" + start.json("saga") + fields(start, List.of("key", "input"));
    return commands.values().stream().allMatch(LEFT_OUT::equals)
        ? Optional.of(head + ",\"steps\":" + steps + "}")
        : Optional.empty();
  }

  private static List<JsonMembers> stepsOf(JsonMembers saga) {
    return JsonElement.rawItems(saga.json("steps")).stream().map(JsonMembers::of).toList();
  }

  private static String fields(JsonMembers object, List<String> names) {
    return names.stream()
        .filter(object::has)
        .map(name -> ",\"" + name + "\":" + object.json(name))
        .collect(Collectors.joining());
  }

  /**
   * Computes the digest of a start message as the server does ({@code
   * docs/internals/formats/sagas.md}).
   */
  private static String digest(String message) {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the Java runtime lacks SHA-256", e);
    }
    byte[] bytes = message.getBytes(UTF_8);
    digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
    return HexFormat.of().formatHex(digest.digest(bytes), 0, DIGEST_BYTES);
  }
}
