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

/**
 * Applies decisions one at a time and independently: a rejected decision does not block the others.
 */
final class BulkDecisionRunner {

  /** Errors of the store or the server, which would also affect all remaining decisions. */
  private static final Set<ErrorCode> STORE_WIDE_ERRORS =
      Set.of(
          ErrorCode.STORE_UNAVAILABLE,
          ErrorCode.STORE_FULL,
          ErrorCode.NOT_SERVING,
          ErrorCode.OVERLOADED,
          ErrorCode.THROTTLED,
          ErrorCode.INTERNAL);

  private final Deque<String> remaining;
  private final List<Refusal> refused = new ArrayList<>();
  private long done;
  private long repeated;
  private long proposed;

  BulkDecisionRunner(Collection<String> handles) {
    this.remaining = new ArrayDeque<>(handles);
  }

  /** A transaction that was left unchanged, and the reason. */
  record Refusal(String handle, String code, String detail) {}

  /**
   * Decides until all transactions are done or the time has expired. If the store fails, the
   * remaining transactions are left for a retry; a decision with an unknown outcome can safely be
   * repeated.
   */
  void run(Function<String, TransactionOutcome> decision, BooleanSupplier expired) {
    int all = remaining.size();
    while (!remaining.isEmpty() && !expired.getAsBoolean()) {
      String handle = remaining.getFirst();
      try {
        count(decision.apply(handle));
      } catch (ApiException e) {
        refused.add(new Refusal(handle, e.code(), String.valueOf(e.getMessage())));
      } catch (BrokerException e) {
        if (STORE_WIDE_ERRORS.contains(e.code())) {
          if (remaining.size() == all) {
            throw e;
          }
          return;
        }
        refused.add(new Refusal(handle, e.code().name(), String.valueOf(e.getMessage())));
      }
      remaining.removeFirst();
    }
  }

  private void count(TransactionOutcome outcome) {
    done++;
    repeated += outcome.outcome().equals("repeated") ? 1 : 0;
    proposed += outcome.outcome().equals("proposed") ? 1 : 0;
  }

  DecisionsController.Result result() {
    return DecisionsController.Result.ofDecision(
        done, repeated, proposed, refused, List.copyOf(remaining));
  }
}
