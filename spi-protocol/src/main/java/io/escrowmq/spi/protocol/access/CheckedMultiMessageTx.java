package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Checks one caller's permissions on multi-message transactions. The broker rejects a group that
 * does not own the transaction, so checking the group named in the request is sufficient.
 */
record CheckedMultiMessageTx(
    BrokerServices broker, JointServices joint, PermissionChecker permissionChecker)
    implements JointServices, TransactionMoves {

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(request.producerGroup()), () -> joint.open(request));
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return CheckedSending.checkThenSend(
        () -> requireToAdd(request.message()),
        checked -> joint.add(new AddRequest(request.transactionId(), request.sequence(), checked)));
  }

  @Override
  public CompletionStage<KeyedAdded> addByKey(KeyedAddRequest request) {
    return CheckedSending.checkThenSend(
        () -> requireToAdd(request.message()),
        checked ->
            joint.addByKey(
                new KeyedAddRequest(
                    request.key(),
                    request.clientId(),
                    request.sequence(),
                    request.ordered(),
                    checked)));
  }

  @Override
  public CompletionStage<Ended> endDeferrable(EndRequest request) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(request.producerGroup()), () -> joint.endDeferrable(request));
  }

  @Override
  public CompletionStage<KeyPage> undecidedKeys(KeyQuery query) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(query.producerGroup()), () -> joint.undecidedKeys(query));
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(request.producerGroup()), () -> joint.end(request));
  }

  @Override
  public CompletionStage<View> view(String transactionId, String producerGroup) {
    Need need = ProducerRights.forMultiMessage(producerGroup);
    return PermissionChecker.checkThenCall(
        () -> {
          if (!permissionChecker.allowsByRole(Role.LOOK, need)) {
            permissionChecker.require(need);
          }
        },
        () -> joint.view(transactionId, producerGroup).thenApply(this::allowed));
  }

  @Override
  public TransactionMoves moves() {
    return this;
  }

  @Override
  public CompletionStage<Opened> openRouted(OpenRequest request) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(request.producerGroup()), () -> joint.openRouted(request));
  }

  @Override
  public CompletionStage<KeyLookup> find(String producerGroup, String key) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(producerGroup), () -> joint.moves().find(producerGroup, key));
  }

  @Override
  public CompletionStage<Location> locate(String transactionId, String producerGroup) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(producerGroup),
        () -> joint.moves().locate(transactionId, producerGroup));
  }

  @Override
  public CompletionStage<Location> move(String transactionId, String producerGroup, int toShard) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(producerGroup),
        () -> joint.moves().move(transactionId, producerGroup, toShard));
  }

  @Override
  public CompletionStage<Location> adopt(Move move) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(move.producerGroup()), () -> joint.moves().adopt(move));
  }

  private View allowed(View view) {
    List<String> topics = view.messages().stream().map(Held::topic).distinct().toList();
    permissionChecker.throwIfRejected(
        permissionChecker.messages(PermissionChecker.PUB).denialOfTransaction(topics));
    return view;
  }

  private void requireProducer(String group) {
    permissionChecker.requireProducer();
    permissionChecker.require(ProducerRights.forMultiMessage(group));
  }

  private SendRequest requireToAdd(SendRequest message) {
    permissionChecker.requireTopic(message.topic(), PermissionChecker.PUB);
    SendRequest checked = CheckedSagas.requireStepTopics(broker, permissionChecker, message);
    requireProducer(message.producerGroup());
    return checked;
  }
}
