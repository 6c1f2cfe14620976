package io.escrowmq.server.rest.decisions;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.transactions.ManualDecision;
import io.escrowmq.server.rest.transactions.TransactionFilter;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Decides several transactions manually. A preview finds the transactions and summarizes them. The
 * decision then names the transactions that the preview found, so that no transaction is decided
 * unseen.
 */
@RestController
@RequiresRole(Role.SETTLE)
@RequestMapping("/api/v1/transactions/decisions")
record DecisionsController(BrokerResolver brokers, RestCaller caller, TimeSource time) {

  /** The maximum number of transactions that one preview finds. */
  static final int MAX_PREVIEWED = 10_000;

  /** The maximum number of transactions that one request decides. */
  static final int MAX_DECIDED = 1_000;

  /**
   * After this time a request returns, and reports the transactions that remain. The response must
   * arrive before a server that has forwarded the request times out.
   */
  private static final Duration TIME_BUDGET = Duration.ofSeconds(8);

  private static final String REARM = "rearm";

  /**
   * The filter for transactions, as in the list of transactions.
   *
   * @param state {@code held}, {@code parked}, or both separated by a comma; parked transactions if
   *     absent
   * @param key a key of the transactions' messages
   * @param minAge the minimum time since the half message arrived, for example {@code 5m}
   * @param proposed true to select only transactions for which this decision has been proposed
   */
  record Selection(
      @Nullable String state,
      @Nullable String group,
      @Nullable String topic,
      @Nullable String key,
      @Nullable String minAge,
      @Nullable Boolean proposed) {

    TransactionFilter filter() {
      return new TransactionFilter(state, group, topic, key, minAge);
    }
  }

  /**
   * A request to decide several transactions. A preview needs either {@code all} or {@code
   * handles}; a decision needs {@code handles}.
   *
   * @param decision {@code commit}, {@code rollback}, or {@code rearm} to resume check-backs
   * @param handles up to 1000 transactions, or up to 10000 in a preview
   * @param preview true to list the affected transactions without changing anything
   * @param reason the reason, which is kept in the audit record of each transaction
   * @param operator the operator, as name@host, if the server does not authenticate users
   * @param cursor the cursor from the previous response, to continue a preview with {@code all}
   */
  record BulkDecisionRequest(
      @Nullable String decision,
      @Nullable Selection all,
      @Nullable List<String> handles,
      @Nullable Boolean preview,
      @Nullable String reason,
      @Nullable String operator,
      @Nullable String cursor) {

    boolean rearms() {
      return REARM.equalsIgnoreCase(decision);
    }
  }

  /**
   * The result of a decision or of its preview.
   *
   * @param count in a preview, the number of undecided transactions; otherwise the number that are
   *     decided as requested, proposed or re-armed
   * @param kinds in a preview, the counts by producer group, topic and state
   * @param handles in a preview, the transactions
   * @param repeated how many of the counted transactions already had this decision
   * @param proposed how many of the counted transactions wait for a second operator
   * @param refused the transactions that were rejected, for example because they got the opposite
   *     decision in the meantime
   * @param left the transactions that were not processed in time; send these again
   * @param complete false if there are more; continue with {@code left} or {@code nextCursor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Result(
      boolean applied,
      long count,
      @Nullable List<SelectedTransactions.GroupCount> kinds,
      @Nullable List<String> handles,
      @Nullable Long repeated,
      @Nullable Long proposed,
      @Nullable List<BulkDecisionRunner.Refusal> refused,
      @Nullable List<String> left,
      boolean complete,
      @Nullable String nextCursor) {

    static Result ofPreview(
        List<SelectedTransactions.GroupCount> kinds,
        List<String> handles,
        @Nullable String cursor) {
      return new Result(
          false, handles.size(), kinds, handles, null, null, null, null, cursor == null, cursor);
    }

    static Result ofDecision(
        long count,
        long repeated,
        long proposed,
        List<BulkDecisionRunner.Refusal> refused,
        List<String> left) {
      boolean complete = left.isEmpty();
      return new Result(
          true,
          count,
          null,
          null,
          repeated,
          proposed,
          refused,
          complete ? null : left,
          complete,
          null);
    }
  }

  /**
   * Decides several transactions manually, each independently of the others. With {@code preview},
   * reports the transactions that a filter finds.
   */
  @PostMapping
  @MergedBy(DecisionsMerge.class)
  Result decide(@RequestBody BulkDecisionRequest request) {

    long untilNanos = time.nanos() + TIME_BUDGET.toNanos();
    BooleanSupplier expired = () -> time.nanos() - untilNanos > 0;
    TransactionDesk desk = brokers.current().operations().transactionAdmin();
    if (!request.rearms()) {
      var _ = ManualDecision.decision(request.decision());
    }
    if (Boolean.TRUE.equals(request.preview())) {
      return preview(desk, request, expired);
    }
    if (request.all() != null) {
      throw ApiException.invalid(
          "'all' requires 'preview': a decision must name its transactions",
          "Send the 'handles' that the preview returned.");
    }
    List<String> handles = handles(request, MAX_DECIDED);
    ManualDecision manual =
        ManualDecision.of(desk, caller.operator(request.operator()), request.reason());
    BulkDecisionRunner bulk = new BulkDecisionRunner(handles);
    bulk.run(
        handle ->
            request.rearms()
                ? manual.rearm(handle)
                : manual.decide(handle, ManualDecision.decision(request.decision())),
        expired);
    return bulk.result();
  }

  private static Result preview(
      TransactionDesk desk, BulkDecisionRequest request, BooleanSupplier expired) {
    Selection all = request.all();
    if ((all == null) == (request.handles() == null)) {
      throw ApiException.invalid(
          "A preview needs either 'all' or 'handles'",
          "For example"
              + " {\"decision\":\"rollback\",\"preview\":true,\"all\":{\"group\":\"billing\"}}.");
    }
    SelectedTransactions found =
        all == null
            ? SelectedTransactions.named(desk, handles(request, MAX_PREVIEWED))
            : SelectedTransactions.matching(
                desk,
                all.filter(),
                Boolean.TRUE.equals(all.proposed()) && !request.rearms()
                    ? Optional.of(ManualDecision.decision(request.decision()))
                    : Optional.empty(),
                request.cursor(),
                MAX_PREVIEWED,
                expired);
    return Result.ofPreview(found.kinds(), found.handles(), found.nextCursor());
  }

  private static List<String> handles(BulkDecisionRequest request, int max) {
    List<String> handles = request.handles() == null ? List.of() : request.handles();
    if (handles.isEmpty() || handles.size() > max || handles.contains(null)) {
      throw ApiException.invalid(
          "'handles' must list 1 to " + max + " transactions, not " + handles.size(),
          "Take the handles from a preview, and split a longer list across several requests.");
    }
    return List.copyOf(new LinkedHashSet<>(handles));
  }
}
