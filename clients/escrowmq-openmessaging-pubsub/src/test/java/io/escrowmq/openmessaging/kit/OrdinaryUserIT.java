package io.escrowmq.openmessaging.kit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverCredentials;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.openmessaging.api.Action;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.MessagingAccessPoint;
import io.openmessaging.api.OMS;
import io.openmessaging.api.exception.OMSSecurityException;
import io.openmessaging.api.transaction.TransactionProducer;
import io.openmessaging.api.transaction.TransactionStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A user who has rights on a topic and a group, and on nothing else. */
final class OrdinaryUserIT {

  private static final int CREATE_USER = 3_001;
  private static final int CREATE_RIGHTS = 3_006;

  @RegisterExtension final Kit kit = new Kit();

  private final List<String> received = new CopyOnWriteArrayList<>();

  private final MessageListener keeping =
      (message, context) -> {
        received.add(Kit.text(message));
        return Action.CommitMessage;
      };

  /** Creates a user with permissions, as {@code mqadmin createUser} and {@code createAcl} do. */
  private void createUser(String name, String secret, String topic, String group) {
    DriverSettings settings =
        DriverSettings.of(
            Map.of(
                "endpoint",
                kit.endpoint(),
                "accessKey",
                Kit.USER,
                "secretKey",
                Kit.SECRET,
                "OPERATION_TIMEOUT",
                Kit.CALL_TIMEOUT_MS));
    try (DriverConnection connection =
        DriverConnection.open(settings, new DriverCredentials(settings))) {
      for (String broker : connection.brokers(topic)) {
        String user =
            "{'username':'%s','password':'%s','userType':'Normal'}".formatted(name, secret);
        connection.call(
            "no user",
            broker,
            new OutboundRequest(CREATE_USER).with("username", name).withBody(user));
        connection.call("no right", broker, right(name, "Topic:" + topic, "'Pub','Sub'"));
        connection.call("no right", broker, right(name, "Group:" + group, "'All'"));
      }
    }
  }

  private static OutboundRequest right(String user, String resource, String actions) {
    return new OutboundRequest(CREATE_RIGHTS)
        .with("subject", "User:" + user)
        .withBody(
            "{'subject':'User:%s','policies':[{'entries':[{'resource':'%s','actions':[%s],'decision':'Allow'}]}]}"
                .formatted(user, resource, actions));
  }

  @Test
  void rightsOnTheTopicAndTheGroupAreEnough() {
    String topic = kit.topic(1);
    String group = kit.name("group");
    String user = kit.name("user");
    createUser(user, "user-secret", topic, group);
    MessagingAccessPoint accessPoint =
        OMS.builder()
            .driver("escrow")
            .endpoint(kit.endpoint())
            .build(
                Kit.properties(
                    "accessKey",
                    user,
                    "secretKey",
                    "user-secret",
                    "GROUP_ID",
                    group,
                    "OPERATION_TIMEOUT",
                    Kit.CALL_TIMEOUT_MS));

    TransactionProducer producer =
        kit.started(
            accessPoint.createTransactionProducer(
                null, message -> TransactionStatus.CommitTransaction));
    producer.prepare(Kit.message(topic, "committed")).commit();
    producer.prepare(Kit.message(topic, "left to the server"));
    Consumer consumer = kit.started(accessPoint.createConsumer(null));
    consumer.subscribe(topic, "*", keeping);

    Kit.awaitReceived(received, "committed", "left to the server");
    assertThatThrownBy(() -> producer.prepare(Kit.message(kit.topic(1), "not allowed")))
        .isInstanceOf(OMSSecurityException.class);
    Consumer stranger =
        kit.started(accessPoint.createConsumer(Kit.properties("GROUP_ID", kit.name("group"))));
    assertThatThrownBy(() -> stranger.subscribe(topic, "*", keeping))
        .isInstanceOf(OMSSecurityException.class);
  }
}
