package io.escrowmq.http.api.routing;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.escrowmq.http.api.AddMessageRequest;
import io.escrowmq.http.api.TraceHeaders;
import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.http.api.TransactionOutcome;
import io.escrowmq.http.api.TransactionPage;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A request about a transaction, which a server runs itself or passes to another server as {@link
 * PeerJson}. The names of the records and their components are a wire format. Accept that format
 * only from servers of the cluster.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "call")
public sealed interface TransactionCall<R> {

  /** Runs the request on one broker. May block. */
  CompletionStage<R> run(TransactionHandlers handlers);

  Class<R> resultType();

  /** Opens a transaction. */
  record Open(TransactionHandlers.OpenRequest request)
      implements TransactionCall<TransactionHandlers.OpenResponse> {
    @Override
    public CompletionStage<TransactionHandlers.OpenResponse> run(TransactionHandlers handlers) {
      return handlers.open(request);
    }

    @Override
    public Class<TransactionHandlers.OpenResponse> resultType() {
      return TransactionHandlers.OpenResponse.class;
    }
  }

  /** Adds a message. The router sets the target of a message with a key. */
  record Add(
      String id,
      AddMessageRequest request,
      TraceHeaders trace,
      long nowMs,
      Optional<TopicLayout.Target> target)
      implements TransactionCall<TransactionHandlers.AddResponse> {
    @Override
    public CompletionStage<TransactionHandlers.AddResponse> run(TransactionHandlers handlers) {
      return handlers.add(id, request, trace, nowMs, target);
    }

    @Override
    public Class<TransactionHandlers.AddResponse> resultType() {
      return TransactionHandlers.AddResponse.class;
    }
  }

  /** Lists a transaction's messages. */
  record Messages(String id, @Nullable String group)
      implements TransactionCall<JointServices.View> {
    @Override
    public CompletionStage<JointServices.View> run(TransactionHandlers handlers) {
      return handlers.messages(id, group);
    }

    @Override
    public Class<JointServices.View> resultType() {
      return JointServices.View.class;
    }
  }

  /** Commits or rolls back. */
  record End(String id, boolean commit, TransactionHandlers.EndRequest request)
      implements TransactionCall<TransactionHandlers.EndResponse> {
    @Override
    public CompletionStage<TransactionHandlers.EndResponse> run(TransactionHandlers handlers) {
      return commit ? handlers.commit(id, request) : handlers.rollback(id, request);
    }

    @Override
    public Class<TransactionHandlers.EndResponse> resultType() {
      return TransactionHandlers.EndResponse.class;
    }
  }

  /** Lists a group's undecided transactions. */
  record OpenChecks(String group, @Nullable Integer limit, @Nullable String cursor)
      implements TransactionCall<TransactionPage> {
    @Override
    public CompletionStage<TransactionPage> run(TransactionHandlers handlers) {
      return completedFuture(handlers.openChecks(group, limit, cursor));
    }

    @Override
    public Class<TransactionPage> resultType() {
      return TransactionPage.class;
    }
  }

  /** Answers a check-back. */
  record AnswerCheck(String group, String handle, TransactionHandlers.CheckAnswer answer)
      implements TransactionCall<TransactionOutcome> {
    @Override
    public CompletionStage<TransactionOutcome> run(TransactionHandlers handlers) {
      return completedFuture(handlers.answerCheck(group, handle, answer));
    }

    @Override
    public Class<TransactionOutcome> resultType() {
      return TransactionOutcome.class;
    }
  }

  /** See {@link JointServices#openRouted}. */
  record OpenRouted(TransactionHandlers.OpenRequest request)
      implements TransactionCall<TransactionHandlers.OpenResponse> {
    @Override
    public CompletionStage<TransactionHandlers.OpenResponse> run(TransactionHandlers handlers) {
      return handlers.openRouted(request);
    }

    @Override
    public Class<TransactionHandlers.OpenResponse> resultType() {
      return TransactionHandlers.OpenResponse.class;
    }
  }

  /** See {@link TransactionMoves#find}. */
  record Find(String group, String key) implements TransactionCall<TransactionMoves.KeyLookup> {
    @Override
    public CompletionStage<TransactionMoves.KeyLookup> run(TransactionHandlers handlers) {
      return handlers.moves().find(group, key);
    }

    @Override
    public Class<TransactionMoves.KeyLookup> resultType() {
      return TransactionMoves.KeyLookup.class;
    }
  }

  /** See {@link TransactionMoves#locate}. */
  record Locate(String id, String group) implements TransactionCall<TransactionMoves.Location> {
    @Override
    public CompletionStage<TransactionMoves.Location> run(TransactionHandlers handlers) {
      return handlers.moves().locate(id, group);
    }

    @Override
    public Class<TransactionMoves.Location> resultType() {
      return TransactionMoves.Location.class;
    }
  }

  /** See {@link TransactionMoves#move}. */
  record Move(String id, String group, int toShard)
      implements TransactionCall<TransactionMoves.Location> {
    @Override
    public CompletionStage<TransactionMoves.Location> run(TransactionHandlers handlers) {
      return handlers.moves().move(id, group, toShard);
    }

    @Override
    public Class<TransactionMoves.Location> resultType() {
      return TransactionMoves.Location.class;
    }
  }

  /** See {@link TransactionMoves#adopt}. */
  record Adopt(TransactionMoves.Move move) implements TransactionCall<TransactionMoves.Location> {
    @Override
    public CompletionStage<TransactionMoves.Location> run(TransactionHandlers handlers) {
      return handlers.moves().adopt(move);
    }

    @Override
    public Class<TransactionMoves.Location> resultType() {
      return TransactionMoves.Location.class;
    }
  }
}
