package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Checks one caller's permissions on multi-message transactions. The broker rejects a group that does not own the transaction, so checking the group named in the request is sufficient.
 */
record CheckedJoint(BrokerServices broker, JointServices joint, Access access)
    implements JointServices {

  @Override
  public CompletionStage<Opened> open(OpenRequest request) {
    return Access.stage(() -> requireProducer(request.producerGroup()), () -> joint.open(request));
  }

  @Override
  public CompletionStage<Added> add(AddRequest request) {
    return Access.stage(
        () -> {
          access.requireTopic(request.message().topic(), Access.PUB);
          CheckedSagas.requireToCause(broker, access, request.message());
          requireProducer(request.message().producerGroup());
        },
        () -> joint.add(request));
  }

  @Override
  public CompletionStage<Ended> end(EndRequest request) {
    return Access.stage(() -> requireProducer(request.producerGroup()), () -> joint.end(request));
  }

  @Override
  public CompletionStage<View> view(String transactionId, String producerGroup) {
    Need need = ProducerRights.ofSeveral(producerGroup);
    return Access.stage(
        () -> {
          if (!access.allowsByHand(Role.LOOK, need)) {
            access.require(need);
          }
        },
        () -> joint.view(transactionId, producerGroup).thenApply(this::allowed));
  }

  private View allowed(View view) {
    List<String> topics = view.messages().stream().map(Held::topic).distinct().toList();
    access.refuse(access.messages(Access.PUB).denial(TOPIC, topics));
    return view;
  }

  private void requireProducer(String group) {
    access.requireProducer();
    access.require(ProducerRights.ofSeveral(group));
  }
}
