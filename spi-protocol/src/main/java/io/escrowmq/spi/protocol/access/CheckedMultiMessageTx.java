package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Checks one caller's permissions on multi-message transactions. The broker rejects a group that
 * does not own the transaction, so checking the group named in the request is sufficient.
 */
record CheckedMultiMessageTx(
    BrokerServices broker, JointServices joint, PermissionChecker permissionChecker)
    implements JointServices {

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return PermissionChecker.checkThenCall(
        () -> requireProducer(request.producerGroup()), () -> joint.open(request));
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return PermissionChecker.checkThenCall(
        () -> {
          permissionChecker.requireTopic(request.message().topic(), PermissionChecker.PUB);
          CheckedSagas.requireStepTopics(broker, permissionChecker, request.message());
          requireProducer(request.message().producerGroup());
        },
        () -> joint.add(request));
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

  private View allowed(View view) {
    List<String> topics = view.messages().stream().map(Held::topic).distinct().toList();
    permissionChecker.throwIfRejected(
        permissionChecker.messages(PermissionChecker.PUB).denial(TOPIC, topics));
    return view;
  }

  private void requireProducer(String group) {
    permissionChecker.requireProducer();
    permissionChecker.require(ProducerRights.forMultiMessage(group));
  }
}
