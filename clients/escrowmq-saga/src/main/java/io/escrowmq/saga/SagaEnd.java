package io.escrowmq.saga;

import io.escrowmq.light.internal.JsonElement;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a saga, and the message on the topic {@code NAME-ended}. The message is sent once,
 * however often the saga's start is repeated. Two ends are equal if their outcomes are equal,
 * whatever their details.
 *
 * @param complete true if all steps are done; false if no step has left an effect
 * @param step the step at which the saga began to undo its steps; empty if it is complete
 * @param reason the reason why the saga's steps were undone
 * @param cause null if the saga is complete, and in an end that a server before 2.0 has sent
 * @param details the steps' answers, which {@link EscrowSagas#answers} converts to objects
 */
public record SagaEnd(
    String saga,
    String key,
    boolean complete,
    String step,
    String reason,
    @Nullable Cause cause,
    Details details) {

  /** The event that has undone a saga. If several happen, the first one counts. */
  public enum Cause {
    /** A step has refused, or has used up its attempts. */
    REFUSED,
    /** A step was not done within its time limit. */
    TIMED_OUT,
    /** An application has cancelled the saga, or an operator has turned it back. */
    CANCELLED
  }

  /**
   * The data that accompanies an outcome.
   *
   * @param repeated see {@link SagaEnd#repeated}
   * @param answers the JSON of each step's answer, by step name
   * @param tooLarge the steps whose answers are omitted, because all answers exceed 512 KiB
   */
  public record Details(boolean repeated, Map<String, String> answers, List<String> tooLarge) {
    static final Details NONE = new Details(false, Map.of(), List.of());

    /** Copies the collections. */
    public Details {
      answers = Collections.unmodifiableMap(new LinkedHashMap<>(answers));
      tooLarge = List.copyOf(tooLarge);
    }
  }

  /**
   * Replaces null details by empty ones. A JSON library passes null if the message has no member
   * {@code details}.
   */
  public SagaEnd {
    details = Objects.requireNonNullElse(details, Details.NONE);
  }

  /** Creates the end of a saga that is complete or was refused, without answers. */
  public SagaEnd(String saga, String key, boolean complete, String step, String reason) {
    this(saga, key, complete, step, reason, complete ? null : Cause.REFUSED, Details.NONE);
  }

  /** Creates the end of an undone saga, without answers. */
  public SagaEnd(String saga, String key, Cause cause, String step, String reason) {
    this(saga, key, false, step, reason, cause, Details.NONE);
  }

  /**
   * Parses the body of a message on the topic {@code NAME-ended}.
   *
   * @throws IllegalArgumentException if the body is that of another kind of message
   */
  public static SagaEnd parse(String json) {
    JsonMembers end = JsonMembers.of(json);
    return new SagaEnd(
        end.text("saga"),
        end.text("key"),
        Boolean.parseBoolean(end.text("complete")),
        end.text("step"),
        end.text("reason"),
        end.has("cause") ? Cause.valueOf(end.text("cause")) : null,
        end.has("answers") ? detailsOf(end) : Details.NONE);
  }

  /**
   * Reads the steps' answers from a saga's end message, or from the server's request to build a
   * step's command.
   */
  static Details detailsOf(JsonMembers message) {
    return new Details(
        message.has("repeated") && Boolean.parseBoolean(message.text("repeated")),
        JsonMembers.of(message.json("answers")).raw(),
        JsonElement.parse(message.json("tooLarge")).items().stream()
            .map(JsonElement::text)
            .toList());
  }

  /**
   * Whether {@code startAndAwait} has found a saga with its key, and so has started nothing. A
   * listener gets a repeated end only from a server before 2.0.
   */
  public boolean repeated() {
    return details.repeated();
  }

  SagaEnd asRepeated() {
    return new SagaEnd(
        saga,
        key,
        complete,
        step,
        reason,
        cause,
        new Details(true, details.answers(), details.tooLarge()));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SagaEnd end && outcome().equals(end.outcome());
  }

  @Override
  public int hashCode() {
    return outcome().hashCode();
  }

  private List<?> outcome() {
    return Arrays.asList(saga, key, complete, step, reason, cause);
  }

  /** Omits the answers, which may be large or confidential. */
  @Override
  public String toString() {
    return "SagaEnd[saga=%s, key=%s, complete=%s, step=%s, reason=%s, cause=%s%s]"
        .formatted(saga, key, complete, step, reason, cause, repeated() ? ", repeated" : "");
  }
}
