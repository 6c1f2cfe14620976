package io.escrowmq.server.rest.decisions;

import io.escrowmq.http.api.TransactionOutcome;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** One decision after the other, each by itself: what cannot be done keeps nothing else back. */
final class ManyDecisions {

  /** What is wrong with the store is wrong for all that follow. */
  private static final Set<ErrorCode> ABOUT_ALL =
      Set.of(
          ErrorCode.STORE_UNAVAILABLE,
          ErrorCode.STORE_FULL,
          ErrorCode.NOT_SERVING,
          ErrorCode.OVERLOADED,
          ErrorCode.THROTTLED,
          ErrorCode.INTERNAL);

  private final Deque<String> left;
  private final List<Refusal> refused = new ArrayList<>();
  private long done;
  private long repeated;
  private long proposed;

  ManyDecisions(Collection<String> handles) {
    this.left = new ArrayDeque<>(handles);
  }

  /** A transaction about which nothing was done, and why. */
  record Refusal(String handle, String code, String detail) {}

  /**
   * Decides until all are done or it is late. Where the store fails, the rest is left: a decision
   * without an answer may be repeated.
   */
  void run(Function<String, TransactionOutcome> decision, BooleanSupplier late) {
    int all = left.size();
    while (!left.isEmpty() && !late.getAsBoolean()) {
      String handle = left.getFirst();
      try {
        count(decision.apply(handle));
      } catch (ApiException e) {
        refused.add(new Refusal(handle, e.code(), String.valueOf(e.getMessage())));
      } catch (BrokerException e) {
        if (ABOUT_ALL.contains(e.code())) {
          if (left.size() == all) {
            throw e;
          }
          return;
        }
        refused.add(new Refusal(handle, e.code().name(), String.valueOf(e.getMessage())));
      }
      left.removeFirst();
    }
  }

  private void count(TransactionOutcome outcome) {
    done++;
    repeated += outcome.outcome().equals("repeated") ? 1 : 0;
    proposed += outcome.outcome().equals("proposed") ? 1 : 0;
  }

  DecisionsController.Result result() {
    return new DecisionsController.Result(
        true,
        done,
        null,
        null,
        repeated,
        proposed,
        refused,
        left.isEmpty() ? null : List.copyOf(left),
        left.isEmpty(),
        null);
  }
}
