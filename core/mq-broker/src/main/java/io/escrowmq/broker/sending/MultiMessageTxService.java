package io.escrowmq.broker.sending;

import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.tx.MultiMessageCoordinator;
import io.escrowmq.tx.requests.MultiMessageEntry;
import io.escrowmq.tx.requests.TxHandle;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The entry point of multi-message transactions. Validates and encodes the messages that are added,
 * and forwards all requests to the coordinator. Non-blocking.
 */
public final class MultiMessageTxService implements JointServices, TransactionMoves {

  private final MultiMessageCoordinator transactions;
  private final MessageAdmission admission;
  private final BrokerAdmissionControl admissionControl;
  private final BrokerCounters counters;
  private final RoutedKeyLookup routedKeys;

  public MultiMessageTxService(
      MultiMessageCoordinator transactions,
      MessageAdmission admission,
      BrokerAdmissionControl admissionControl,
      BrokerCounters counters,
      RoutedKeyLookup routedKeys) {
    this.transactions = transactions;
    this.admission = admission;
    this.admissionControl = admissionControl;
    this.counters = counters;
    this.routedKeys = routedKeys;
  }

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return admissionControl.serve(() -> {
      TopicNames.checkGroup(request.producerGroup());
      TxHandle _ = transactions.handleOf(request); // validates the key
      return routedKeys
          .isOpenedElsewhere(request.producerGroup(), request.key())
          .thenCompose(routed -> {
            if (routed) {
              throw new BrokerException(
                  ErrorCode.TRANSACTION_DUPLICATE,
                  "transaction "
                      + request.key()
                      + " was already opened for the whole cluster, on another broker",
                  "Repeat the request at the cluster-wide HTTP port, or in the REST API without naming a broker. For a new transaction, use a new key.");
            }
            return transactions.open(request);
          });
    });
  }

  @Override
  public CompletionStage<Opened> openRouted(OpenRequest request) {
    return admissionControl.serve(() -> {
      TopicNames.checkGroup(request.producerGroup());
      // The key's rows are a store feature, which a single shard must not need.
      return routedKeys.hasOtherShards()
          ? transactions.openRouted(request)
          : transactions.open(request);
    });
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return admissionControl.serve(() ->
        admission.withTopic(
            admission
                .fence()
                .continuing(
                    MultiMessageCoordinator.handle(request.transactionId()).a(), request.message()),
            SendOrigin.TRANSACTION,
            (valid, topic) ->
                add(
                    MultiMessageCoordinator.handle(request.transactionId()),
                    request.sequence(),
                    admission.admit(valid, topic, SendOrigin.TRANSACTION),
                    transactions::add)));
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return admissionControl.serve(() -> transactions.end(request));
  }

  @Override
  public CompletionStage<KeyedAdded> addByKey(KeyedAddRequest request) {
    return admissionControl.serve(() -> {
      OpenRequest opening = request.opening();
      TopicNames.checkGroup(opening.producerGroup());
      TxHandle handle = transactions.handleOf(opening);
      return admission
          .withTopic(
              admission.fence().continuing(handle.a(), request.message()),
              SendOrigin.TRANSACTION,
              (valid, topic) ->
                  add(
                      handle,
                      request.sequence(),
                      admission.admit(valid, topic, SendOrigin.TRANSACTION),
                      entry -> transactions.openAndAdd(opening, entry, request.ordered())))
          .thenApply(added -> new KeyedAdded(handle.toString(), added, request.ordered()));
    });
  }

  @Override
  public CompletionStage<Ended> endDeferrable(EndRequest request) {
    return admissionControl.serve(() -> transactions.endDeferrable(request));
  }

  @Override
  public CompletionStage<KeyPage> undecidedKeys(KeyQuery query) {
    return admissionControl.serve(() -> transactions.undecidedKeys(query));
  }

  @Override
  public CompletionStage<View> view(String transactionId, String producerGroup) {
    return admissionControl.serve(() -> transactions.view(transactionId, producerGroup));
  }

  @Override
  public TransactionMoves moves() {
    return this;
  }

  @Override
  public CompletionStage<KeyLookup> find(String producerGroup, String key) {
    return admissionControl.serve(() -> transactions.moves().find(producerGroup, key));
  }

  @Override
  public CompletionStage<Location> locate(String transactionId, String producerGroup) {
    return admissionControl.serve(() -> transactions.moves().locate(transactionId, producerGroup));
  }

  @Override
  public CompletionStage<Location> move(String transactionId, String producerGroup, int toShard) {
    return admissionControl.serve(
        () -> transactions.moves().move(transactionId, producerGroup, toShard));
  }

  @Override
  public CompletionStage<Location> adopt(Move move) {
    return admissionControl.serve(() -> transactions.moves().adopt(move));
  }

  private CompletionStage<Added> add(
      TxHandle handle,
      int sequence,
      AdmittedMessage admitted,
      Function<MultiMessageEntry, CompletionStage<Added>> store) {
    SendRequest message = SendRequestEncoder.withCopiedBody(admitted.request());
    QueueId queue = admitted.queue();
    MultiMessageEntry held;
    try {
      held =
          new MultiMessageEntry(
              handle,
              message.producerGroup(),
              sequence,
              queue,
              message.propertiesText(),
              message.body(),
              admitted.deliverAtMs(),
              TransactionService.committed(admitted, admitted.propertiesText())
                  .withPreparedTransactionOffset(handle.a()));
    } catch (IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "" + e.getMessage(),
          "Use several transactions, or fewer messages.",
          e);
    }
    int sizeBytes = held.message().size();
    admissionControl.acquire(sizeBytes);
    CompletionStage<Added> adding;
    try {
      adding = store.apply(held);
    } catch (RuntimeException e) {
      admissionControl.release(sizeBytes);
      throw e;
    }
    return adding
        .whenComplete((_, _) -> admissionControl.release(sizeBytes))
        .thenApply(added -> {
          if (!added.repeated()) {
            counters.sent(queue.topic(), 1, sizeBytes);
          }
          return added;
        });
  }
}
