package io.escrowmq.tx;

import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.ExternalCheck;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks outside where a producer group has an {@link ExternalCheck}, and its connected members where
 * it has none. Every answer goes through the coordinator like any other decider's. A check that
 * cannot be reached is left alone for a while, longer each time, and nothing is counted; a slow one
 * has a bounded number of questions under way, each for a bounded time, and delays no other group.
 * Thread-safe.
 */
public final class ExternalChecks implements CheckChannel, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ExternalChecks.class);
  private static final long FIRST_PAUSE_MS = 1_000;
  private static final long MAX_PAUSE_MS = 60_000;
  private static final Duration MAX_LATER = Duration.ofDays(1);

  /** What {@link ExternalCheck#ask} promises; whoever breaks that is taken for away. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final CheckChannel members;
  private final TimeSource time;
  private final Duration patience;
  private final Map<String, Line> lines = new HashMap<>();
  private volatile Function<DecisionRequest, CompletionStage<Ended>> decider =
      _ -> CompletableFuture.completedFuture(new Ended.StillOpen());

  /**
   * @param checks by producer group; closed with this
   * @param members for all other groups
   */
  public ExternalChecks(Map<String, ExternalCheck> checks, CheckChannel members, TimeSource time) {
    this(checks, members, time, PATIENCE);
  }

  /**
   * @param patience how long a question may take before its place is given to another
   */
  public ExternalChecks(
      Map<String, ExternalCheck> checks, CheckChannel members, TimeSource time, Duration patience) {
    this.members = members;
    this.time = time;
    this.patience = patience;
    checks.forEach((group, check) -> lines.put(group, new Line(check)));
  }

  /** Says who decides; before that answers are dropped. */
  public void decideWith(Function<DecisionRequest, CompletionStage<Ended>> coordinator) {
    decider = coordinator;
  }

  /** The way to one check. */
  private static final class Line {
    private final ExternalCheck check;
    private int underWay;
    private long pauseMs;
    private long pausedUntilMs;

    Line(ExternalCheck check) {
      this.check = check;
    }

    synchronized boolean open(long steadyMs) {
      return pauseMs == 0 || steadyMs >= pausedUntilMs;
    }

    synchronized boolean begin() {
      if (underWay >= check.maxConcurrent()) {
        return false;
      }
      underWay++;
      return true;
    }

    /** Returns the pause if this failure began one. */
    synchronized long end(boolean reached, long steadyMs) {
      underWay--;
      if (reached) {
        pauseMs = 0;
        return 0;
      }
      if (!open(steadyMs)) {
        return 0;
      }
      pauseMs = Math.clamp(pauseMs * 2, FIRST_PAUSE_MS, MAX_PAUSE_MS);
      pausedUntilMs = steadyMs + pauseMs;
      return pauseMs;
    }
  }

  /** Whether this producer group has a check of its own. */
  public boolean has(String producerGroup) {
    return lines.containsKey(producerGroup);
  }

  @Override
  public boolean reachable(String producerGroup) {
    Line line = lines.get(producerGroup);
    return line == null ? members.reachable(producerGroup) : line.open(time.steadyMs());
  }

  @Override
  public CompletionStage<Asked> ask(Question question) {
    Line line = lines.get(question.producerGroup());
    if (line == null) {
      return members.ask(question);
    }
    if (!line.open(time.steadyMs())) {
      return CompletableFuture.completedFuture(new Asked.NotWritten());
    }
    if (!line.begin()) {
      return CompletableFuture.completedFuture(new Asked.Busy());
    }
    return Stages.guarded(() -> line.check.ask(question))
        .toCompletableFuture()
        .orTimeout(patience.toMillis(), TimeUnit.MILLISECONDS)
        .handle((answer, error) -> {
          long pauseMs = line.end(error == null, time.steadyMs());
          if (error != null && pauseMs > 0) {
            log.warn(
                "Transactions of producer group {} cannot be checked by {}; it is left alone for"
                    + " {} ms, nothing is counted: {}",
                question.producerGroup(),
                line.check.name(),
                pauseMs,
                String.valueOf(Stages.unwrapped(error)));
          }
          return error == null
              ? answered(line.check, question, answer)
              : CompletableFuture.<Asked>completedFuture(new Asked.NotWritten());
        })
        .thenCompose(Function.identity());
  }

  @Override
  public void close() {
    lines.values().forEach(line -> line.check.close());
  }

  private CompletionStage<Asked> answered(
      ExternalCheck check, Question question, ExternalCheck.Answer answer) {
    return switch (answer) {
      case ExternalCheck.Answer.Unknown _ ->
          CompletableFuture.completedFuture(new Asked.Written(check.name()));
      case ExternalCheck.Answer.Later later ->
          CompletableFuture.completedFuture(
              new Asked.Later(
                  check.name(),
                  later.after().compareTo(MAX_LATER) > 0 ? MAX_LATER : later.after()));
      case ExternalCheck.Answer.Decided decided ->
          decider
              .apply(
                  new DecisionRequest(
                      question.handle(),
                      question.producerGroup(),
                      decided.decision(),
                      new DecisionMaker(check.kind(), check.name(), "")))
              .thenApply(_ -> new Asked.Written(check.name()));
    };
  }
}
