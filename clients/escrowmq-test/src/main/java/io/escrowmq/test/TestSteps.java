package io.escrowmq.test;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Subscription;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepCall;
import io.escrowmq.saga.StepRefused;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stubs the other services of a saga against the real server. A test with {@link EscrowTest} and a
 * Spring application receives an instance as a parameter. Thread-safe.
 *
 * <pre>{@code
 * steps.on("book-flight").answer(new Seat("EM7", 19_900));
 * steps.on("book-hotel").refuse("full");
 * trips.book(trip);
 * steps.saga("travel", "t-1").endsUndone("book-flight");
 * }</pre>
 */
public final class TestSteps implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final EscrowClient client;
  private final SagaJson json;
  private final EscrowSagas sagas;
  private final Predicate<String> servedByApplication;
  private final Map<String, Played> stubs = new ConcurrentHashMap<>();
  private final Map<String, Subscription> endSubscriptions = new ConcurrentHashMap<>();
  private final Map<List<String>, Course> courses = new ConcurrentHashMap<>();

  /** Creates an instance without stubbed steps. */
  public TestSteps(EscrowServer server, SagaJson json) {
    this(server, json, step -> false);
  }

  TestSteps(EscrowServer server, SagaJson json, Predicate<String> servedByApplication) {
    this.servedByApplication = servedByApplication;
    this.client = EscrowClient.at(server.address()).start();
    this.json = json;
    this.sagas =
        new EscrowSagas(
            client,
            new SagaJson() {
              @Override
              public String write(Object value) throws Exception {
                return json.write(value);
              }

              @Override
              public Object read(String text, Type type) {
                return text;
              }
            });
  }

  /**
   * Returns the stub for a step that the application does not serve. A step that is not stubbed
   * does not respond until it times out.
   *
   * @throws IllegalStateException if the application serves the step
   */
  public Played on(String step) {
    if (servedByApplication.test(step)) {
      throw new IllegalStateException(
          "step "
              + step
              + " is served by this application, which would compete with the stub for its"
              + " commands: exclude its bean from the test, for example with @Profile, or do"
              + " not stub the step");
    }
    return stubs.computeIfAbsent(step, Played::new);
  }

  /**
   * Returns the assertions for the saga with this name and key, which need not have started yet.
   */
  public Course saga(String name, String key) {
    endSubscriptions.computeIfAbsent(
        name,
        first ->
            client.listen(
                Listening.to(name + "-ended", "test-" + UUID.randomUUID()).byQueue(),
                message -> {
                  SagaEnd end = SagaEnd.parse(message.text());
                  course(end.saga(), end.key()).end.complete(end);
                }));
    return course(name, key);
  }

  private Course course(String name, String key) {
    return courses.computeIfAbsent(List.of(name, key), Course::new);
  }

  @Override
  public void close() {
    client.close();
  }

  /** The stub of a step, which defines how the step responds from now on. */
  public final class Played {
    private final String name;
    private volatile @Nullable Callable<@Nullable Object> behaviour;

    private Played(String name) {
      this.name = name;
    }

    /** Makes the step succeed with this result. */
    public void answer(@Nullable Object answer) {
      play(() -> answer);
    }

    /** Makes the step reject its command permanently. */
    public void refuse(String reason) {
      play(() -> {
        throw new StepRefused(reason);
      });
    }

    /** Makes the step fail; the server retries it after one second, then after two, and so on. */
    public void fail(String reason) {
      play(() -> {
        throw new IllegalStateException(reason);
      });
    }

    private synchronized void play(Callable<@Nullable Object> next) {
      boolean first = behaviour == null;
      behaviour = next;
      if (first) {
        sagas.serve(
            Step.of(name, String.class, Object.class, this::run).undo(this::undo).outside());
      }
    }

    private @Nullable Object run(String command, StepCall call) throws Exception {
      Course course = course(call.saga(), call.key());
      course.commandOf(name).complete(command);
      Object answer = Objects.requireNonNull(behaviour).call();
      course.done.add(name);
      return answer;
    }

    private void undo(String command, @Nullable Object answer, StepCall call) {
      Course course = course(call.saga(), call.key());
      if (course.done.remove(name)) {
        course.undone.add(name);
      }
    }
  }

  /** Assertions on one saga. The methods wait up to 30 s, and throw {@link AssertionError}. */
  public final class Course {
    private final List<String> nameAndKey;
    private final CompletableFuture<SagaEnd> end = new CompletableFuture<>();
    private final Map<String, CompletableFuture<String>> commands = new ConcurrentHashMap<>();
    private final Set<String> done = ConcurrentHashMap.newKeySet();
    private final List<String> undone = new CopyOnWriteArrayList<>();

    private Course(List<String> nameAndKey) {
      this.nameAndKey = nameAndKey;
    }

    /** Asserts that all steps of the saga complete. */
    public SagaEnd endsComplete() {
      SagaEnd found = ended();
      if (!found.complete()) {
        throw new AssertionError("expected the saga to complete, but it ended as " + found);
      }
      return found;
    }

    /**
     * Asserts that the saga is rolled back.
     *
     * @param steps exactly the stubbed steps that were done and then undone, in any order
     */
    public SagaEnd endsUndone(String... steps) {
      SagaEnd found = ended();
      if (found.complete() || !Set.copyOf(undone).equals(Set.of(steps))) {
        throw new AssertionError(
            "expected the saga to undo "
                + List.of(steps)
                + ", but it undid "
                + undone
                + ": "
                + found);
      }
      return found;
    }

    private CompletableFuture<String> commandOf(String step) {
      return commands.computeIfAbsent(step, first -> new CompletableFuture<>());
    }

    /**
     * Returns the command that a stubbed step receives. Waits only for that command, not for the
     * end of the saga.
     */
    public <C> C command(String step, Class<C> type) {
      String command = awaited("reached step " + step, commandOf(step));
      try {
        return type.cast(json.read(command, type));
      } catch (Exception e) { // any exception of the application's JSON library
        throw new AssertionError(
            "the command of step " + step + " is not a valid " + type.getName() + ": " + command,
            e);
      }
    }

    private SagaEnd ended() {
      return awaited("ended", end);
    }

    private <T> T awaited(String expectation, CompletableFuture<T> event) {
      try {
        return event.copy().orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
      } catch (CompletionException e) {
        List<String> reached =
            commands.keySet().stream().filter(step -> commandOf(step).isDone()).toList();
        throw new AssertionError(
            ("saga %s has not %s within %s s. Stubbed steps that received a command: %s. Is"
                    + " every step either stubbed or served?")
                .formatted(nameAndKey, expectation, TIMEOUT.toSeconds(), reached),
            e);
      }
    }
  }
}
