package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openmessaging.MessagingAccessPoint;
import io.openmessaging.consumer.Consumer;
import io.openmessaging.exception.OMSDestinationException;
import io.openmessaging.exception.OMSRuntimeException;
import io.openmessaging.manager.ResourceManager;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import io.openmessaging.producer.TransactionalResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code ResourceManager}. */
@Tag("campaign")
final class ResourceManagerIT {

  @RegisterExtension final Kit kit = new Kit();

  @Test
  void createQueueAndDeleteQueueAreSeenByListQueues() {
    ResourceManager resources = kit.accessPoint().resourceManager();
    String queue = kit.name("queue");

    resources.createQueue(queue);
    assertThat(resources.listQueues("default")).contains(queue);
    assertThatThrownBy(() -> resources.createQueue(queue))
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("already");

    resources.deleteQueue(queue);
    assertThat(resources.listQueues("default")).doesNotContain(queue);
    assertThatThrownBy(() -> resources.deleteQueue(queue))
        .isInstanceOf(OMSDestinationException.class);
  }

  @Test
  void namespacesKeepQueuesApart() {
    MessagingAccessPoint accessPoint = kit.accessPoint();
    ResourceManager resources = accessPoint.resourceManager();
    String namespace = kit.name("shop");
    String queue = kit.queue();

    resources.createNamespace(namespace);
    assertThat(resources.listNamespaces()).contains("default", namespace);
    resources.switchNamespace(namespace);
    resources.createQueue(queue);
    assertThat(resources.listQueues(namespace)).containsExactly(queue);

    Producer inside = kit.started(accessPoint.createProducer());
    Kit.send(inside, queue, "inside");
    Kit.send(inside, "default://" + queue, "outside");
    Consumer consumer = kit.started(accessPoint.createConsumer());
    consumer.bindQueue(queue);
    Message received = consumer.receive(Kit.SOON);
    consumer.ack(received.getMessageReceipt());
    assertThat(Kit.text(received)).isEqualTo("inside");
    assertThat(received.header().getDestination()).isEqualTo(queue);
    assertThat(Kit.drain(kit.consumer(queue), 1)).containsExactly("outside");

    assertThatThrownBy(() -> resources.deleteNamespace(namespace))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining(queue);
    resources.deleteQueue(queue);
    resources.deleteNamespace(namespace);
    assertThat(resources.listNamespaces()).doesNotContain(namespace);
    assertThatThrownBy(() -> resources.switchNamespace(namespace))
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("createNamespace");
  }

  @Test
  void theAddressCanNameANamespace() {
    ResourceManager resources = kit.accessPoint().resourceManager();
    String namespace = kit.name("shop");
    resources.createNamespace(namespace);
    resources.createQueue(namespace + "://orders");

    Producer producer =
        kit.started(Kit.accessPointOf(kit.address() + ":" + namespace).createProducer());
    Kit.send(producer, "orders", "in the shop");

    assertThat(Kit.drain(kit.consumer(namespace + "://orders"), 1)).containsExactly("in the shop");
  }

  @Test
  void filterLetsOnlyWhatMatchesThrough() {
    ResourceManager resources = kit.accessPoint().resourceManager();
    String queue = kit.queue();
    Producer producer = kit.producer();
    for (int price : new int[] {1, 10, 100}) {
      Message message = producer.createMessage(queue, ("" + price).getBytes(UTF_8));
      message.properties().put("price", price);
      producer.send(message);
    }

    resources.filter(queue, "price > 5");
    assertThat(Kit.drain(kit.consumer(queue, "CONSUMER_ID", "rich"), 2))
        .containsExactlyInAnyOrder("10", "100");
    assertThatThrownBy(() -> resources.filter(queue, "price >"))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("price >");

    resources.filter(queue, "");
    assertThat(Kit.drain(kit.consumer(queue, "CONSUMER_ID", "everybody"), 3)).hasSize(3);
  }

  @Test
  void routingCopiesMessagesAndTransactions() {
    ResourceManager resources = kit.accessPoint().resourceManager();
    String source = kit.queue();
    String target = kit.queue();
    String further = kit.queue();
    resources.routing(source, target);
    resources.routing(target, further);
    resources.routing(further, source);

    Producer producer =
        kit.started(
            kit.accessPoint("PRODUCER_ID", kit.name("shop"))
                .createProducer((message, context) -> context.unknown()));
    Kit.send(producer, source, "plain");
    TransactionalResult kept = producer.prepare(message(producer, source, "kept"));
    TransactionalResult dropped = producer.prepare(message(producer, source, "dropped"));
    kept.commit();
    dropped.rollback();

    for (String queue : new String[] {source, target, further}) {
      assertThat(Kit.drain(kit.consumer(queue), 2)).containsExactlyInAnyOrder("plain", "kept");
    }
    assertThatThrownBy(() -> resources.routing(source, "nowhere"))
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("nowhere");
  }

  private static Message message(Producer producer, String queue, String body) {
    return producer.createMessage(queue, body.getBytes(UTF_8));
  }
}
