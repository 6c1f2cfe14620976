package io.escrowmq.saga;

import java.lang.reflect.Type;
import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/**
 * Defines how a service executes a step and how it undoes the step. Immutable: each method returns
 * a new instance. Before a step is served, one of {@link #undo}, {@link #nothingToUndo} and {@link
 * #cannotBeUndone} must be called.
 *
 * @param <C> the type of the command
 * @param <A> the type of the answer
 */
public final class Step<C, A> {
  private static final int MAX_THREADS = 1_024;

  private final Definition<C, A> definition;
  private final UndoMode undoMode;
  private final @Nullable Sequel<C, A> undo;
  private final @Nullable Sequel<C, A> confirm;
  private final boolean outside;
  private final int threads;

  /** Executes a step. */
  @FunctionalInterface
  public interface Work<C, A> {
    /**
     * Applies the step's effect.
     *
     * @return the answer, which is passed to later steps, the undo and the confirmation; may be
     *     null
     * @throws StepRefused to refuse the step permanently; any other exception causes a retry
     */
    @Nullable A on(C command, StepCall call) throws Exception;
  }

  /** Undoes or confirms a step. It is retried until it succeeds. */
  @FunctionalInterface
  public interface Sequel<C, A> {
    /**
     * Applies the undo or the confirmation.
     *
     * @param answer the value that the step returned; null in the undo of an {@link #outside} step
     *     that has not returned
     */
    void on(C command, @Nullable A answer, StepCall call) throws Exception;
  }

  private enum UndoMode {
    NOT_SAID,
    POSSIBLE,
    IMPOSSIBLE
  }

  private record Definition<C, A>(String name, Type command, Type answer, Work<C, A> work) {}

  private Step(
      Definition<C, A> definition,
      UndoMode undoMode,
      @Nullable Sequel<C, A> undo,
      @Nullable Sequel<C, A> confirm,
      boolean outside,
      int threads) {
    this.definition = definition;
    this.undoMode = undoMode;
    this.undo = undo;
    this.confirm = confirm;
    this.outside = outside;
    this.threads = threads;
  }

  /**
   * Creates a step.
   *
   * @param name the name used in the {@link Saga}, which is also the name of the step's topic
   */
  public static <C, A> Step<C, A> of(
      String name, Class<C> command, Class<A> answer, Work<C, A> work) {
    return ofTypes(name, command, answer, work);
  }

  /** Creates a step with generic types, such as {@code List<Seat>}. */
  public static <C, A> Step<C, A> ofTypes(String name, Type command, Type answer, Work<C, A> work) {
    return new Step<>(
        new Definition<>(Saga.checked(name), command, answer, work),
        UndoMode.NOT_SAID,
        null,
        null,
        false,
        8);
  }

  /**
   * Sets the function that undoes the step's effect. It is not called for a step that never had an
   * effect.
   */
  public Step<C, A> undo(Sequel<C, A> work) {
    return new Step<>(definition, UndoMode.POSSIBLE, work, confirm, outside, threads);
  }

  /**
   * Declares that the step's effect may remain when the saga turns back, for example because the
   * step only reads or sends a notice.
   */
  public Step<C, A> nothingToUndo() {
    return undo((command, answer, call) -> {});
  }

  /**
   * Declares that the step cannot be undone, so it must be the pivot or come after it. The step
   * refuses a saga that places it elsewhere.
   */
  public Step<C, A> cannotBeUndone() {
    return new Step<>(definition, UndoMode.IMPOSSIBLE, null, confirm, outside, threads);
  }

  /**
   * Makes the step try-confirm-cancel: the step only reserves, and the given function is called
   * when all steps of the saga are done.
   */
  public Step<C, A> confirm(Sequel<C, A> work) {
    return new Step<>(definition, undoMode, undo, work, outside, threads);
  }

  /**
   * Declares that the step's effect is outside the database, so the step may run several times. The
   * step must pass {@link StepCall#id} to the provider as the idempotency key, and its undo must
   * cancel by that id. The undo also runs after a refusal, because an earlier attempt may have
   * succeeded.
   */
  public Step<C, A> outside() {
    return new Step<>(definition, undoMode, undo, confirm, true, threads);
  }

  /** Sets the number of commands that are processed concurrently: 1 to 1,024, 8 by default. */
  public Step<C, A> concurrency(int count) {
    if (count < 1 || count > MAX_THREADS) {
      throw new IllegalArgumentException(
          "the concurrency must be 1 to " + MAX_THREADS + ", not " + count);
    }
    return new Step<>(definition, undoMode, undo, confirm, outside, count);
  }

  /** Returns the step's name. */
  public String name() {
    return definition.name();
  }

  void check(boolean hasDatabase) {
    if (undoMode == UndoMode.NOT_SAID) {
      throw new IllegalArgumentException(
          "step "
              + name()
              + " does not declare how it is undone: give it an undo, or declare that there"
              + " is nothing to undo or that it cannot be undone");
    }
    if (outside && !canBeUndone()) {
      throw new IllegalArgumentException(
          "step "
              + name()
              + " has its effect outside the database, so it needs an undo even as the pivot:"
              + " one attempt may succeed before another one is refused");
    }
    if (!hasDatabase && !outside) {
      throw new IllegalArgumentException(
          "step "
              + name()
              + " has no database, so it could run twice: serve it with a database, or make"
              + " it idempotent and mark it as outside");
    }
  }

  boolean canBeUndone() {
    return undoMode == UndoMode.POSSIBLE;
  }

  boolean wantsConfirmation() {
    return confirm != null;
  }

  boolean isOutside() {
    return outside;
  }

  int threads() {
    return threads;
  }

  /** Executes the step, and returns its answer as JSON. */
  String run(JsonMembers command, @Nullable Connection connection, PayloadCodec payloadCodec)
      throws Exception {
    if (!canBeUndone() && command.text("place").equals("before-pivot")) {
      throw new StepRefused(
          "step " + name() + " cannot be undone: make it the pivot, or place it after the pivot");
    }
    return payloadCodec.write(
        "the answer of " + name(),
        definition.work().on(commandOf(command, payloadCodec), new StepCall(command, connection)));
  }

  /** Undoes or confirms the step, as the command specifies. */
  void undoOrConfirm(
      JsonMembers command,
      String answer,
      @Nullable Connection connection,
      PayloadCodec payloadCodec)
      throws Exception {
    String action = command.text("action");
    Sequel<C, A> sequel = action.equals("undo") ? undo : confirm;
    if (sequel == null) {
      throw new IllegalStateException(
          "this instance has no " + action + " function for step " + name());
    }
    A answered =
        UncheckedCasts.cast(
            payloadCodec.read("the answer of " + name(), answer, definition.answer()));
    sequel.on(commandOf(command, payloadCodec), answered, new StepCall(command, connection));
  }

  private C commandOf(JsonMembers command, PayloadCodec payloadCodec) {
    return UncheckedCasts.cast(
        payloadCodec.read(
            "the command of " + name(), command.json("command"), definition.command()));
  }
}
