package io.escrowmq.http.api;

import static io.escrowmq.http.api.JsonRequests.required;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.http.Undecided;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.transactions.PullChecks;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Verdict;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Handles the routes for multi-message transactions and polled check-backs, on behalf of one
 * caller. Every request may be retried until it gets a response. An invalid request fails with an
 * {@link HttpProblemException}.
 *
 * @param services the broker's services, restricted to the caller's permissions
 * @param identity the caller's name in audit records
 * @param user the authenticated user, if the server has users
 */
public record TransactionHandlers(
    BrokerServices services, String identity, Optional<Principal> user, InetSocketAddress address) {

  /** The default size of a page of open transactions. */
  public static final int DEFAULT_LIMIT = 100;

  /**
   * A request to open a transaction.
   *
   * @param checkImmunitySeconds the time until the first check-back
   */
  public record OpenRequest(
      @Nullable String group, @Nullable String key, @Nullable Integer checkImmunitySeconds) {}

  /** The response to opening a transaction. */
  public record OpenResponse(String id, boolean repeated) {
    /** The HTTP status: 201 for a new transaction, 200 for a repeated request. */
    public int statusCode() {
      return repeated ? 200 : 201;
    }
  }

  /** The response to adding a half message to a transaction. */
  public record AddResponse(int sequence, int queue, boolean repeated) {}

  /**
   * A request to commit or roll back.
   *
   * @param messages for a commit, the sequence numbers of the messages that become visible
   */
  public record EndRequest(@Nullable String group, @Nullable List<Integer> messages) {}

  /** The response to a commit or rollback, with the decision that the server has recorded. */
  public record EndResponse(
      String decision, boolean repeated, List<JointServices.Placed> messages) {}

  /** A producer's answer to a check-back: {@code commit} or {@code rollback}. */
  public record CheckAnswer(@Nullable String decision) {}

  /** {@code POST transactions}. */
  public CompletionStage<OpenResponse> open(OpenRequest request) {
    return openWith(request, multiMessage()::open);
  }

  /** See {@link JointServices#openRouted}. */
  public CompletionStage<OpenResponse> openRouted(OpenRequest request) {
    return openWith(request, multiMessage()::openRouted);
  }

  private CompletionStage<OpenResponse> openWith(
      OpenRequest request,
      Function<JointServices.OpenRequest, CompletionStage<JointServices.Opened>> opener) {
    Optional<Duration> immunity =
        Optional.ofNullable(request.checkImmunitySeconds()).map(Duration::ofSeconds);
    if (immunity.filter(Duration::isNegative).isPresent()) {
      throw HttpProblemException.invalid(
          "'checkImmunitySeconds' must be 0 or more, not " + request.checkImmunitySeconds(),
          JsonRequests.HINT);
    }
    String group = required("group", request.group());
    String key = required("key", request.key());
    return opener
        .apply(new JointServices.OpenRequest(group, key, identity, immunity))
        .thenApply(it -> new OpenResponse(it.transactionId(), it.repeated()));
  }

  /** {@code POST transactions/ID/messages}. */
  public CompletionStage<AddResponse> add(
      String id, AddMessageRequest request, TraceHeaders trace, long nowMs) {
    return add(id, request, trace, nowMs, Optional.empty());
  }

  /** Adds a message, for the queue that a router has chosen by the message's key. */
  public CompletionStage<AddResponse> add(
      String id,
      AddMessageRequest request,
      TraceHeaders trace,
      long nowMs,
      Optional<TopicLayout.Target> target) {
    int sequence = required("sequence", request.sequence());
    String group = required("group", request.group());
    SendRequest message =
        trace.applyTo(request.message(nowMs)).request(group, identity, address, nowMs);
    SendRequest routed =
        target
            .map(it -> message.toBuilder().queue(it.queue()).layoutVersion(it.version()).build())
            .orElse(message);
    return multiMessage()
        .add(new JointServices.AddRequest(id, sequence, routed))
        .thenApply(it -> new AddResponse(sequence, it.queue(), it.repeated()));
  }

  /** {@code GET transactions/ID/messages}. */
  public CompletionStage<JointServices.View> messages(String id, @Nullable String group) {
    return multiMessage().view(id, required("group", group));
  }

  /** {@code POST transactions/ID/commit}. */
  public CompletionStage<EndResponse> commit(String id, EndRequest request) {
    List<Integer> named = required("messages", request.messages());
    if (named.stream().anyMatch(Objects::isNull)) {
      throw JsonRequests.malformed("The member 'messages' contains null", JsonRequests.HINT);
    }
    return end(id, request, Decision.COMMIT, Optional.of(new TreeSet<>(named)));
  }

  /** {@code POST transactions/ID/rollback}, which drops all messages, listed or not. */
  public CompletionStage<EndResponse> rollback(String id, EndRequest request) {
    return end(id, request, Decision.ROLLBACK, Optional.empty());
  }

  private CompletionStage<EndResponse> end(
      String id, EndRequest request, Decision decision, Optional<SortedSet<Integer>> named) {
    String group = required("group", request.group());
    return multiMessage()
        .end(new JointServices.EndRequest(id, group, identity, decision, named, false))
        .thenApply(ended ->
            switch (ended) {
              case Ended.Decided it ->
                  new EndResponse(it.decision().name(), it.repeated(), it.messages());
              default -> throw new HttpProblemException(Undecided.of(id, ended));
            });
  }

  /** {@code GET checks/GROUP}. Blocks. */
  public TransactionPage openChecks(
      String group, @Nullable Integer limit, @Nullable String cursor) {
    TransactionDesk.Page page =
        checks()
            .open(
                group,
                Objects.requireNonNullElse(limit, DEFAULT_LIMIT),
                Optional.ofNullable(cursor));
    return new TransactionPage(
        page.entries().stream().map(TransactionView::of).toList(),
        page.cursor().isEmpty(),
        page.cursor().orElse(null));
  }

  /** Returns the error for a parameter {@code limit} that is not an integer. */
  public static HttpProblemException invalidLimit() {
    return HttpProblemException.invalid(
        "'limit' must be an integer", "Correct the parameter, or omit it.");
  }

  /** {@code POST checks/GROUP/HANDLE}. Blocks. */
  public TransactionOutcome answerCheck(String group, String handle, CheckAnswer answer) {
    TransactionEntry.Decision decision =
        switch (required("decision", answer.decision()).toLowerCase(Locale.ROOT)) {
          case "commit" -> TransactionEntry.Decision.COMMIT;
          case "rollback" -> TransactionEntry.Decision.ROLLBACK;
          default ->
              throw HttpProblemException.invalid(
                  "'decision' must be commit or rollback", "Send one of them, or decide later.");
        };
    String by = user.map(Principal::name).orElseGet(() -> address.getAddress().getHostAddress());
    return switch (checks().answer(handle, group, decision, by)) {
      case Verdict.Decided it ->
          new TransactionOutcome(it.repeated() ? "repeated" : "decided", it.decision(), null);
      case Verdict.Conflict it -> throw new HttpProblemException(Undecided.of(handle, it));
      case Verdict.NotFound _,
          Verdict.Proposed _,
          Verdict.SecondOperatorNeeded _,
          Verdict.OtherProposed _ ->
          throw new HttpProblemException(
              404,
              "TRANSACTION_NOT_FOUND",
              "There is no transaction " + handle + " of this group",
              "Its decision may be older than the decision retention.");
    };
  }

  public TransactionMoves moves() {
    return multiMessage().moves();
  }

  private JointServices multiMessage() {
    return services.sending().multiMessageTransactions();
  }

  private PullChecks checks() {
    return services.operations().transactionAdmin().pullChecks();
  }
}
