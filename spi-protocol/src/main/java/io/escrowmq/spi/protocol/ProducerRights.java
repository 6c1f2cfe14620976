package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import java.util.Optional;

/**
 * Who may act as the producer of a transaction: begin it, add to it, decide it. Every protocol asks
 * here, so that a user may do the same by each of them.
 */
public final class ProducerRights {

  private ProducerRights() {}

  /**
   * What it takes to decide about a transaction, and to be shown it.
   *
   * @param topic where its message goes; {@link JointServices#TOPIC} if it has several
   */
  public static Need toDecide(String topic, String producerGroup) {
    // Nobody sends the message that stands for several: what is granted is the group.
    return topic.equals(JointServices.TOPIC)
        ? ofSeveral(producerGroup)
        : new Need(Resource.topic(topic), Action.PUB);
  }

  /**
   * What it takes to open, look at and decide transactions of several messages. Whoever knows a key
   * could find somebody else's, so the group must be granted.
   */
  public static Need ofSeveral(String producerGroup) {
    return new Need(Resource.group(producerGroup), Action.PUB);
  }

  /**
   * True if the user may not be a producer of transactions whatever its rights are: where decisions
   * by hand take two operators, one of them could else decide alone.
   */
  public static boolean barred(Authority authority, Principal user) {
    return authority.fourEyes() && user.has(Role.SETTLE);
  }

  /**
   * Whether a client may be asked about a transaction, and so be shown its half message: anybody
   * can say that it produces for a group, so only those are who could have sent it, and could
   * answer.
   *
   * @param topic where its message goes; {@link JointServices#TOPIC} if it has several
   */
  public static boolean mayBeAsked(
      Authority authority, ClientConnection client, String topic, String producerGroup) {
    Optional<Caller> caller = client.caller();
    if (!authority.enforced() || caller.isEmpty()) {
      return true;
    }
    Need need = toDecide(topic, producerGroup);
    return caller
        .get()
        .now(authority)
        .filter(user -> !barred(authority, user))
        .filter(user -> user.refusal(need, caller.get().address()).isEmpty())
        .isPresent();
  }

  /** The refusal for a user that is {@link #barred}. */
  public static BrokerException refusal(Principal user) {
    return new BrokerException(
        ErrorCode.NO_PERMISSION,
        ("user %s%s, and with the four-eyes rule on (escrowmq.transactions.four-eyes) such"
                + " users neither begin nor decide transactions as their producer: one of them could"
                + " decide alone")
            .formatted(user.name(), user.superUser() ? " is a super user" : " may decide by hand"),
        "Let the application use a normal user with Pub on the topic, for several messages also on"
            + " the producer group, and without roles; or decide by hand, which a second operator"
            + " confirms: ./mq tx commit HANDLE --reason TEXT");
  }
}
