package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.JsonElement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a saga's steps. The server sends each command to the topic with its step's
 * name. When a step is refused, the server has the other steps undone in reverse order. Immutable:
 * each method returns a new instance.
 *
 * <pre>{@code
 * Saga.of("travel", Trip.class)
 *     .step("book-flight", trip -> new SeatOrder(trip.flight()))
 *     .pivot("take-payment", (trip, done) -> new Payment(trip.card(), done.get("book-flight", Seat.class).cents()));
 * }</pre>
 *
 * <p>A function with one parameter runs when the saga starts. A function with two parameters runs
 * when its step begins, in any instance of the application, and possibly more than once. A null
 * command leaves its step out. Methods throw {@link IllegalArgumentException} for an invalid
 * definition.
 *
 * @param <T> the type of the saga's input
 */
public final class Saga<T> {
  /** The topic that receives starts, cancellations and replies. */
  public static final String TOPIC = "EMQ_SAGA";

  /**
   * The properties of a start message. They ask the server to include the steps' answers in the
   * {@link SagaEnd}.
   */
  public static final Map<String, String> START_PROPERTIES = Map.of("EMQ_SAGA_END", "detailed");

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_|-]{1,100}");
  private static final int MAX_STEPS = 64;
  private static final int MAX_PARALLEL_STEPS = 16;
  private static final int MAX_KEY_LENGTH = 255;
  private static final int MAX_REASON_LENGTH = 500;
  private static final int MAX_START_BYTES = 1 << 20;

  private final String name;
  private final Class<T> input;
  private final List<StepDefinition<T>> steps;
  private final Map<String, BiFunction<T, Done, ? extends @Nullable Object>> composers;

  private enum Position {
    NEXT,
    TOGETHER,
    PIVOT
  }

  /**
   * The definition of a step. {@code atStart} builds the command when the saga starts; it is null
   * if the command is built from earlier answers when the step begins.
   */
  private record StepDefinition<T>(
      String name,
      Position position,
      @Nullable Function<T, ? extends @Nullable Object> atStart,
      @Nullable Duration within) {}

  private Saga(
      String name,
      Class<T> input,
      List<StepDefinition<T>> steps,
      Map<String, BiFunction<T, Done, ? extends @Nullable Object>> composers) {
    this.name = name;
    this.input = input;
    this.steps = List.copyOf(steps);
    this.composers = Map.copyOf(composers);
  }

  /**
   * Creates a saga without steps.
   *
   * @param name up to 100 characters of a-z, A-Z, 0-9, -, _ and |, like the names of steps
   */
  public static <T> Saga<T> of(String name, Class<T> input) {
    return new Saga<>(checked(name), input, List.of(), Map.of());
  }

  static String checked(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'"
              + name
              + "' is not a valid name of a saga or step: use 1 to 100 characters of a-z,"
              + " A-Z, 0-9, -, _ and |");
    }
    return name;
  }

  /** Adds a step that begins when the previous steps are done. */
  public Saga<T> step(String step, Function<T, ? extends @Nullable Object> command) {
    return with(step, Position.NEXT, command);
  }

  /**
   * Adds a step that begins when the previous steps are done, with a command that is built from
   * their answers.
   */
  public Saga<T> step(String step, BiFunction<T, Done, ? extends @Nullable Object> command) {
    return with(step, Position.NEXT, null).retired(step, command);
  }

  /**
   * Adds a step that runs in parallel with the previous one. Up to 16 steps can run in parallel.
   */
  public Saga<T> together(String step, Function<T, ? extends @Nullable Object> command) {
    return with(step, Position.TOGETHER, command);
  }

  /** Adds a parallel step with a command that is built from earlier answers. */
  public Saga<T> together(String step, BiFunction<T, Done, ? extends @Nullable Object> command) {
    return with(step, Position.TOGETHER, null).retired(step, command);
  }

  /**
   * Adds the pivot, the step that decides the saga: once it is done, nothing is undone, and later
   * steps are retried until they succeed.
   */
  public Saga<T> pivot(String step, Function<T, ? extends @Nullable Object> command) {
    return with(step, Position.PIVOT, command);
  }

  /** Adds the pivot with a command that is built from earlier answers. */
  public Saga<T> pivot(String step, BiFunction<T, Done, ? extends @Nullable Object> command) {
    return with(step, Position.PIVOT, null).retired(step, command);
  }

  /**
   * Sets the time limit of the most recently added step, including waiting and retries: 1 s to 30
   * days, one hour by default. When the limit expires, the saga's steps are undone; for the pivot,
   * the server instead asks the step's service for a final answer.
   */
  public Saga<T> within(Duration limit) {
    if (steps.isEmpty()
        || steps.subList(0, steps.size() - 1).stream()
            .anyMatch(it -> it.position() == Position.PIVOT)) {
      throw new IllegalArgumentException(
          "within(..) must follow the step that it limits, and steps after the pivot cannot"
              + " have a time limit");
    }
    if (limit.compareTo(Duration.ofSeconds(1)) < 0 || limit.compareTo(Duration.ofDays(30)) > 0) {
      throw new IllegalArgumentException("a time limit must be 1 s to 30 days, not " + limit);
    }
    List<StepDefinition<T>> all = new ArrayList<>(steps);
    StepDefinition<T> last = all.remove(all.size() - 1);
    all.add(new StepDefinition<>(last.name(), last.position(), last.atStart(), limit));
    return new Saga<>(name, input, all, composers);
  }

  /**
   * Registers the command function of a step that has been removed from the saga's definition. New
   * sagas do not run the step, but sagas that started with the earlier definition still need the
   * function.
   */
  public Saga<T> retired(String step, BiFunction<T, Done, ? extends @Nullable Object> command) {
    Map<String, BiFunction<T, Done, ? extends @Nullable Object>> all = new HashMap<>(composers);
    if (all.put(checked(step), command) != null) {
      throw duplicateStep(step);
    }
    return new Saga<>(name, input, steps, all);
  }

  private Saga<T> with(
      String step, Position position, @Nullable Function<T, ? extends @Nullable Object> atStart) {
    if (steps.stream().anyMatch(it -> it.name().equals(step))) {
      throw duplicateStep(step);
    }
    if (List.of(TOPIC, endTopic(), composeTopic()).contains(step)) {
      throw new IllegalArgumentException(
          "a step of saga " + name + " cannot use the reserved name " + step);
    }
    if (steps.size() == MAX_STEPS || !fits(position)) {
      throw new IllegalArgumentException(
          ("saga %s cannot have the step %s at this position: a saga can have at most %s"
                  + " steps, at most 16 in parallel, and one pivot, which runs alone; the first step"
                  + " cannot be added with together(..)")
              .formatted(name, step, MAX_STEPS));
    }
    List<StepDefinition<T>> all = new ArrayList<>(steps);
    all.add(new StepDefinition<>(checked(step), position, atStart, null));
    return new Saga<>(name, input, all, composers);
  }

  private boolean fits(Position position) {
    return switch (position) {
      case NEXT -> true;
      case TOGETHER ->
          !steps.isEmpty()
              && steps.get(steps.size() - 1).position() != Position.PIVOT
              && steps.stream()
                  .skip(Math.max(0, steps.size() - MAX_PARALLEL_STEPS + 1))
                  .anyMatch(it -> it.position() != Position.TOGETHER);
      case PIVOT -> steps.stream().noneMatch(it -> it.position() == Position.PIVOT);
    };
  }

  private IllegalArgumentException duplicateStep(String step) {
    return new IllegalArgumentException("saga " + name + " has two steps called " + step);
  }

  /** Returns the saga's name. */
  public String name() {
    return name;
  }

  /**
   * Returns the topic to which the server sends a {@link SagaEnd} when a saga with this name ends.
   */
  public String endTopic() {
    return name + "-ended";
  }

  String composeTopic() {
    return name + "-compose";
  }

  /**
   * Whether the saga builds any command from the answers of earlier steps. If so, the application
   * must call {@link EscrowSagas#serve(Saga)}.
   */
  public boolean composes() {
    return !composers.isEmpty();
  }

  /**
   * Returns the body of the message to {@link #TOPIC} that starts a saga. This method validates the
   * start as the server does, because a start that waits in an outbox reaches the server only after
   * the commit, too late to report an error.
   *
   * @param key distinguishes the saga from others with this name; 1 to 255 characters
   */
  public String startOf(String key, T value, SagaJson json) {
    checkKey(key);
    PayloadCodec payloadCodec = new PayloadCodec(json);
    StringJoiner all = new StringJoiner(",", "[", "]");
    steps.forEach(step -> all.add(startOf(step, value, payloadCodec)));
    String kept =
        steps.stream().anyMatch(it -> it.atStart() == null)
            ? ",\"input\":" + payloadCodec.write("the input of " + name, value)
            : "";
    String start =
        "{\"saga\":"
            + JsonElement.quote(name)
            + ",\"key\":"
            + JsonElement.quote(key)
            + kept
            + ",\"steps\":"
            + all
            + "}";
    if (start.getBytes(UTF_8).length > MAX_START_BYTES) {
      throw new IllegalArgumentException(
          "the commands of saga "
              + name
              + " exceed 1 MiB in total: store large data elsewhere and send references");
    }
    return start;
  }

  /**
   * Returns the body of the message to {@link #TOPIC} that cancels a saga. Send it with the saga's
   * key as the ordering key.
   *
   * @param reason 1 to 500 characters
   */
  public String cancellationOf(String key, String reason) {
    checkKey(key);
    if (reason.isBlank() || reason.length() > MAX_REASON_LENGTH) {
      throw new IllegalArgumentException(
          "the reason of a cancellation must have 1 to " + MAX_REASON_LENGTH + " characters");
    }
    return "{\"saga\":%s,\"key\":%s,\"cancel\":%s}"
        .formatted(JsonElement.quote(name), JsonElement.quote(key), JsonElement.quote(reason));
  }

  void checkKey(String key) {
    if (steps.isEmpty()) {
      throw new IllegalArgumentException("saga " + name + " needs at least one step");
    }
    if (key.isEmpty()
        || key.length() > MAX_KEY_LENGTH
        || key.codePoints().anyMatch(Saga::isIllegalInKey)) {
      throw new IllegalArgumentException(
          "saga "
              + name
              + " needs a key of 1 to "
              + MAX_KEY_LENGTH
              + " characters without control characters");
    }
  }

  private static boolean isIllegalInKey(int codePoint) {
    return Character.isISOControl(codePoint) || Character.getType(codePoint) == Character.SURROGATE;
  }

  private String startOf(StepDefinition<T> step, T value, PayloadCodec payloadCodec) {
    String command =
        step.atStart() == null
            ? ",\"compose\":true"
            : ",\"command\":"
                + payloadCodec.write("the command of " + step.name(), step.atStart().apply(value));
    String position =
        switch (step.position()) {
          case NEXT -> "";
          case TOGETHER -> ",\"together\":true";
          case PIVOT -> ",\"pivot\":true";
        };
    String within = step.within() == null ? "" : ",\"withinMs\":" + step.within().toMillis();
    return "{\"name\":" + JsonElement.quote(step.name()) + command + position + within + "}";
  }

  /**
   * Answers the server's request for a step's command, by running the step's function on the saga's
   * input and the earlier answers.
   */
  StepReply compose(JsonMembers request, PayloadCodec payloadCodec) {
    String step = request.text("step");
    BiFunction<T, Done, ? extends @Nullable Object> function = composers.get(step);
    if (function == null) {
      return StepReply.failed(
          "this instance has no function for step "
              + step
              + " of saga "
              + name
              + ": keep the function with retired(..) until all sagas that use it have ended");
    }
    try {
      T value =
          UncheckedCasts.cast(
              payloadCodec.read("the input of " + name, request.json("input"), input));
      return StepReply.composed(
          step,
          payloadCodec.write(
              "the command of " + step, function.apply(value, new Done(request, payloadCodec))));
    } catch (StepRefused | PayloadCodec.TooLargeException refusal) {
      return StepReply.refused(StepReply.reason(String.valueOf(refusal.getMessage())), false);
    }
  }
}
