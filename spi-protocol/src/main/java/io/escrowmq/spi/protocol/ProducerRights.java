package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.List;
import java.util.Optional;

/**
 * The permission rules for acting as the producer of a transaction: beginning it, adding to it and
 * deciding it. Every protocol uses these rules, so that a user has the same permissions in all
 * protocols.
 */
@Internal
public final class ProducerRights {

  private ProducerRights() {}

  /**
   * Returns the permission required to decide or view a transaction.
   *
   * @param topic the destination of the message; {@link JointServices#TOPIC} for a multi-message
   *     transaction
   */
  public static Need toDecide(String topic, String producerGroup) {
    // No client sends to the placeholder topic, so the permission is checked on the group.
    return topic.equals(JointServices.TOPIC)
        ? forMultiMessage(producerGroup)
        : new Need(Resource.topic(topic), Action.PUB);
  }

  /**
   * Returns the permission required to open, view and decide multi-message transactions. The
   * permission is on the group, because a caller that knows a transaction's key could otherwise
   * open and decide another producer's transaction.
   */
  public static Need forMultiMessage(String producerGroup) {
    return new Need(Resource.group(producerGroup), Action.PUB);
  }

  /**
   * Returns the permissions of which one is required to see or decide the held reply of a saga
   * step. Pub on the saga topic is not enough, because every service has that permission.
   *
   * @param commandTopic the topic of the command that the reply answers
   */
  public static List<Need> toDecideReply(String commandTopic, Message reply) {
    Need service = new Need(Resource.topic(commandTopic), Action.SUB);
    return reply
        .property(MessageProperties.PRODUCER_GROUP)
        .map(group -> List.of(service, forMultiMessage(group)))
        .orElse(List.of(service));
  }

  /**
   * Whether the user is forbidden to produce transactions, regardless of ACL entries. If manual
   * decisions need two operators (the four-eyes rule), users with the role SETTLE are barred,
   * because they could otherwise decide alone by acting as the producer.
   */
  public static boolean barred(Authority authority, Principal user) {
    return authority.fourEyes() && user.has(Role.SETTLE);
  }

  /**
   * Whether a client may receive a transaction's check-back, which contains the half message. Any
   * client can claim to be in a producer group, so only clients that could have sent the message
   * and could answer the check-back qualify.
   *
   * @param topic the destination of the message; {@link JointServices#TOPIC} for a multi-message
   *     transaction
   */
  public static boolean mayReceiveCheckBack(
      Authority authority, ClientConnection client, String topic, String producerGroup) {
    return mayReceiveCheckBack(authority, client, toDecide(topic, producerGroup));
  }

  /** Whether a client may receive a check-back that requires the given permission. */
  public static boolean mayReceiveCheckBack(
      Authority authority, ClientConnection client, Need need) {
    Optional<Caller> caller = client.caller();
    if (!authority.enforced() || caller.isEmpty()) {
      return true;
    }

    return caller
        .get()
        .currentPrincipal(authority)
        .filter(user -> !barred(authority, user))
        .filter(user -> user.refusal(need, caller.get().address()).isEmpty())
        .isPresent();
  }

  /** Returns the exception for a user that is {@link #barred}. */
  public static BrokerException refusal(Principal user) {
    return new BrokerException(
        ErrorCode.NO_PERMISSION,
        ("user %s%s, so the four-eyes rule (escrowmq.transactions.four-eyes) forbids the"
                + " user to begin or decide transactions as a producer, which would bypass the second"
                + " operator")
            .formatted(
                user.name(),
                user.superUser() ? " is a super user" : " may decide transactions manually"),
        "Run the application as a normal user with Pub permission on the topic (for"
            + " multi-message transactions, also on the producer group) and no roles."
            + " Alternatively, decide manually and have a second operator confirm: ./mq tx commit"
            + " HANDLE --reason TEXT");
  }
}
