package io.escrowmq.saga;

import io.escrowmq.light.Listening;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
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
  private final @Nullable FollowUp<C, A> undo;
  private final @Nullable FollowUp<C, A> confirm;
  private final Set<Trait> traits;
  private final Throttle throttle;
  private final StepRetryPolicy retryPolicy;

  /** Executes a step. */
  @FunctionalInterface
  public interface Work<C, A> {
    /**
     * Applies the step's effect.
     *
     * @return the answer, which is passed to later steps, the undo and the confirmation; may be
     *     null
     * @throws StepRefused to refuse the step permanently; any other exception causes a retry, and a
     *     {@link io.escrowmq.light.RetryAfter} uses up no attempt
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
     *     that has not returned, and of a step that still waits for its answer
     */
    void on(C command, @Nullable A answer, StepCall call) throws Exception;
  }

  /**
   * The arguments that an undo or a confirmation uses. Unused arguments are not read from JSON, and
   * are passed as null.
   */
  public enum Arguments {
    /** Only the {@link StepCall}. */
    NONE,
    /** The command, but not the answer. */
    COMMAND,
    /**
     * The command and the answer. The step then fails before its commit if its answer cannot be
     * deserialized again.
     */
    COMMAND_AND_ANSWER
  }

  private enum Trait {
    IRREVERSIBLE,
    NOTHING_TO_UNDO,
    OUTSIDE,
    WITHOUT_TRANSACTION,
    UNDO_ACROSS_VERSIONS
  }

  record Definition<C, A>(String name, Type command, Type answer, Work<C, A> work) {}

  /** An undo or a confirmation. */
  record FollowUp<C, A>(Sequel<C, A> work, Arguments arguments) {}

  /** The concurrency, and the rate; 0 calls for no limit. */
  private record Throttle(int threads, int calls, Duration per) {}

  private Step(
      Definition<C, A> definition,
      @Nullable FollowUp<C, A> undo,
      @Nullable FollowUp<C, A> confirm,
      Set<Trait> traits,
      Throttle throttle,
      StepRetryPolicy retryPolicy) {
    this.definition = definition;
    this.undo = undo;
    this.confirm = confirm;
    this.traits = traits;
    this.throttle = throttle;
    this.retryPolicy = retryPolicy;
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
        null,
        null,
        Set.of(),
        new Throttle(8, 0, Duration.ZERO),
        StepRetryPolicy.DEFAULT);
  }

  /**
   * Sets the function that undoes the step's effect. It is not called for a step that never had an
   * effect.
   */
  public Step<C, A> undo(Sequel<C, A> work) {
    return undo(work, Arguments.COMMAND_AND_ANSWER);
  }

  /** Sets an undo function that uses only some of its arguments. */
  public Step<C, A> undo(Sequel<C, A> work, Arguments arguments) {
    return withUndo(new FollowUp<>(work, arguments));
  }

  /**
   * Declares that the step's effect may remain when the saga is undone, for example because the
   * step only reads or sends a notification.
   */
  public Step<C, A> nothingToUndo() {
    return undo((command, answer, call) -> {}, Arguments.NONE).with(Trait.NOTHING_TO_UNDO);
  }

  /**
   * Declares that the step cannot be undone, so it must be the pivot or come after it. The step
   * refuses a saga that places it elsewhere.
   */
  public Step<C, A> cannotBeUndone() {
    return withUndo(null).with(Trait.IRREVERSIBLE);
  }

  /**
   * Declares that the undo handles both a reservation and a complete effect, and distinguishes them
   * by {@link StepCall#reserved}. This is needed when a new release of the service adds or removes
   * the confirmation: without the declaration, one release fails to undo a step that the other
   * release executed.
   */
  public Step<C, A> undoAcrossVersions() {
    return with(Trait.UNDO_ACROSS_VERSIONS);
  }

  /**
   * Makes the step try-confirm-cancel: the step only reserves, and the given function is called
   * when all steps of the saga are done.
   */
  public Step<C, A> confirm(Sequel<C, A> work) {
    return confirm(work, Arguments.COMMAND_AND_ANSWER);
  }

  /** Sets a confirmation that uses only some of its arguments. */
  public Step<C, A> confirm(Sequel<C, A> work, Arguments arguments) {
    return new Step<>(
        definition, undo, new FollowUp<>(work, arguments), traits, throttle, retryPolicy);
  }

  /**
   * Declares that the step's effect is outside the database, so the step may run several times. The
   * step must pass {@link StepCall#id} to the provider as the idempotency key, and its undo must
   * cancel by that id. The undo also runs after a refusal, because an earlier attempt may have
   * succeeded; {@link StepCall#committed} tells whether the step's own writes must be reversed too.
   */
  public Step<C, A> outside() {
    return with(Trait.OUTSIDE);
  }

  /**
   * Declares an {@link #outside} step whose functions write nothing to the database. They run
   * without a transaction, so a slow provider occupies no connection. The undo and the confirmation
   * may then run several times too.
   */
  public Step<C, A> outsideWithoutTransaction() {
    return outside().with(Trait.WITHOUT_TRANSACTION);
  }

  /** Sets the number of commands that are processed concurrently: 1 to 1,024, 8 by default. */
  public Step<C, A> concurrency(int count) {
    if (count < 1 || count > MAX_THREADS) {
      throw new IllegalArgumentException(
          "the concurrency must be 1 to " + MAX_THREADS + ", not " + count);
    }
    return new Step<>(
        definition,
        undo,
        confirm,
        traits,
        new Throttle(count, throttle.calls(), throttle.per()),
        retryPolicy);
  }

  /**
   * Limits the commands of all instances together, including undos and confirmations; see {@link
   * Listening#rate}.
   */
  public Step<C, A> rate(int calls, Duration per) {
    Listening _ = Listening.to(name(), name()).rate(calls, per); // checks the arguments
    return new Step<>(
        definition,
        undo,
        confirm,
        traits,
        new Throttle(throttle.threads(), calls, per),
        retryPolicy);
  }

  /** Sets how failures are retried; {@link StepRetryPolicy#DEFAULT} by default. */
  public Step<C, A> retry(StepRetryPolicy policy) {
    return new Step<>(definition, undo, confirm, traits, throttle, policy);
  }

  private Step<C, A> withUndo(@Nullable FollowUp<C, A> other) {
    Set<Trait> kept = copyOfTraits();
    kept.removeAll(Set.of(Trait.IRREVERSIBLE, Trait.NOTHING_TO_UNDO));
    return new Step<>(definition, other, confirm, kept, throttle, retryPolicy);
  }

  private Step<C, A> with(Trait trait) {
    Set<Trait> all = copyOfTraits();
    all.add(trait);
    return new Step<>(definition, undo, confirm, all, throttle, retryPolicy);
  }

  private Set<Trait> copyOfTraits() {
    return traits.isEmpty() ? EnumSet.noneOf(Trait.class) : EnumSet.copyOf(traits);
  }

  /** Returns the step's name. */
  public String name() {
    return definition.name();
  }

  void check(boolean hasDatabase) {
    if (undo == null && !traits.contains(Trait.IRREVERSIBLE)) {
      throw new IllegalArgumentException(
          "step "
              + name()
              + " does not declare how it is undone: give it an undo, or declare that there"
              + " is nothing to undo or that it cannot be undone");
    }
    if (isOutside() && !canBeUndone()) {
      throw new IllegalArgumentException(
          "step "
              + name()
              + " has its effect outside the database, so it needs an undo even as the pivot:"
              + " one attempt may succeed before another one is refused");
    }
    if (!hasDatabase && !isOutside()) {
      throw new IllegalArgumentException(
          "step "
              + name()
              + " has no database, so it could run twice: serve it with a database, or make"
              + " it idempotent and mark it as outside");
    }
  }

  Definition<C, A> definition() {
    return definition;
  }

  Optional<FollowUp<C, A>> undoFunction() {
    return Optional.ofNullable(undo);
  }

  Optional<FollowUp<C, A>> confirmFunction() {
    return Optional.ofNullable(confirm);
  }

  boolean canBeUndone() {
    return undo != null;
  }

  /**
   * Whether the step has a real undo, as opposed to {@code nothingToUndo} or {@code
   * cannotBeUndone}.
   */
  boolean undoRemovesEffect() {
    return undo != null && !traits.contains(Trait.NOTHING_TO_UNDO);
  }

  boolean undoesAcrossVersions() {
    return traits.contains(Trait.UNDO_ACROSS_VERSIONS);
  }

  boolean wantsConfirmation() {
    return confirm != null;
  }

  boolean isOutside() {
    return traits.contains(Trait.OUTSIDE);
  }

  boolean isTransactional() {
    return !traits.contains(Trait.WITHOUT_TRANSACTION);
  }

  /** Adds the step's concurrency, rate and pauses to the settings of its subscription. */
  Listening configure(Listening plain) {
    Listening listening = retryPolicy.withPauses(plain.concurrency(throttle.threads()));
    return throttle.calls() == 0 ? listening : listening.rate(throttle.calls(), throttle.per());
  }

  StepRetryPolicy retryPolicy() {
    return retryPolicy;
  }
}
