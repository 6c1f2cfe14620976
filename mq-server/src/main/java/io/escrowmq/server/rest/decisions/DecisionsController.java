package io.escrowmq.server.rest.decisions;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.DecisionByHand;
import io.escrowmq.server.rest.Doors;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.Needs;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.TransactionFilter;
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
 * Decides several transactions by hand. A preview finds them and says them in numbers; a decision
 * names those that the preview found, so that nothing is decided that nobody saw.
 */
@RestController
@Needs(Role.SETTLE)
@RequestMapping("/api/v1/transactions/decisions")
record DecisionsController(Doors doors, RestCaller caller) {

  /** Most transactions that one preview finds. */
  static final int MOST_FOUND = 10_000;

  /** Most transactions that one request decides. */
  static final int MOST_DECIDED = 1_000;

  /** Less than a server waits for another one that it hands a request on to. */
  private static final Duration PATIENCE = Duration.ofSeconds(8);

  private static final String REARM = "rearm";

  /**
   * Which transactions, as in their list.
   *
   * @param state {@code held}, {@code parked}, or both with a comma; absent: parked ones
   * @param key a key of their messages
   * @param minAge time since the half message came, for example {@code 5m}
   * @param proposed true for those only that somebody proposed to decide so
   */
  record All(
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
   * What is wanted: with {@code preview}, either {@code all} or {@code handles}; else {@code
   * handles}.
   *
   * @param decision {@code commit}, {@code rollback}, or {@code rearm} to have producers asked
   *     again
   * @param handles up to 1000 transactions; in a preview up to 10000
   * @param preview true to change nothing and hear which transactions these are
   * @param reason why; kept in the audit record of each
   * @param operator who, as name@host, where the server does not ask its users
   * @param cursor to go on with a preview of all, as the last answer said
   */
  record Wish(
      @Nullable String decision,
      @Nullable All all,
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
   * What was done, or would be.
   *
   * @param count how many are undecided, in a preview; else how many are decided so now, proposed
   *     or re-armed
   * @param kinds in a preview, how many there are of each producer group, topic and state
   * @param handles in a preview, the transactions
   * @param repeated of {@code count}, how many had been decided so by somebody else before
   * @param proposed of {@code count}, how many wait for a second operator
   * @param refused what could not be done, for example because it was decided otherwise meanwhile
   * @param left transactions for which there was no time: send these again
   * @param complete false if there are more: go on with {@code left} or {@code nextCursor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Result(
      boolean applied,
      long count,
      @Nullable List<FoundTransactions.Kind> kinds,
      @Nullable List<String> handles,
      @Nullable Long repeated,
      @Nullable Long proposed,
      @Nullable List<ManyDecisions.Refusal> refused,
      @Nullable List<String> left,
      boolean complete,
      @Nullable String nextCursor) {}

  /**
   * Decides several transactions by hand, each as if it were the only one. With {@code preview}
   * says which ones a filter finds.
   */
  @PostMapping
  @MergedBy(DecisionsMerge.class)
  Result decide(@RequestBody Wish wish) {
    TimeSource time = TimeSource.system();
    long untilNanos = time.nanos() + PATIENCE.toNanos();
    BooleanSupplier late = () -> time.nanos() - untilNanos > 0;
    TransactionDesk desk = doors.current().operations().transactionDesk();
    if (!wish.rearms()) {
      var _ = DecisionByHand.decision(wish.decision());
    }
    if (Boolean.TRUE.equals(wish.preview())) {
      return preview(desk, wish, late);
    }
    if (wish.all() != null) {
      throw ApiException.invalid(
          "'all' goes with 'preview': a decision names its transactions",
          "Send the 'handles' that the preview gives.");
    }
    List<String> handles = handles(wish, MOST_DECIDED);
    DecisionByHand hand = DecisionByHand.of(desk, caller.operator(wish.operator()), wish.reason());
    ManyDecisions many = new ManyDecisions(handles);
    many.run(
        handle ->
            wish.rearms()
                ? hand.rearm(handle)
                : hand.decide(handle, DecisionByHand.decision(wish.decision())),
        late);
    return many.result();
  }

  private static Result preview(TransactionDesk desk, Wish wish, BooleanSupplier late) {
    All all = wish.all();
    if ((all == null) == (wish.handles() == null)) {
      throw ApiException.invalid(
          "A preview needs either 'all' or 'handles'",
          "For example"
              + " {\"decision\":\"rollback\",\"preview\":true,\"all\":{\"group\":\"billing\"}}.");
    }
    FoundTransactions found =
        all == null
            ? FoundTransactions.named(desk, handles(wish, MOST_FOUND))
            : FoundTransactions.matching(
                desk,
                all.filter(),
                Boolean.TRUE.equals(all.proposed()) && !wish.rearms()
                    ? Optional.of(DecisionByHand.decision(wish.decision()))
                    : Optional.empty(),
                wish.cursor(),
                MOST_FOUND,
                late);
    return new Result(
        false,
        found.entries().size(),
        found.kinds(),
        found.handles(),
        null,
        null,
        null,
        null,
        found.nextCursor() == null,
        found.nextCursor());
  }

  private static List<String> handles(Wish wish, int most) {
    List<String> handles = wish.handles() == null ? List.of() : wish.handles();
    if (handles.isEmpty() || handles.size() > most || handles.contains(null)) {
      throw ApiException.invalid(
          "'handles' names 1 to " + most + " transactions, not " + handles.size(),
          "Take them from a preview, and send many in several requests.");
    }
    return List.copyOf(new LinkedHashSet<>(handles));
  }
}
