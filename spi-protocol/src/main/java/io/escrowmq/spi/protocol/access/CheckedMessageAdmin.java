package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

record CheckedMessageAdmin(
    BrokerServices broker, MessageDesk admin, PermissionChecker permissionChecker)
    implements MessageDesk {

  /** Replaces the name of a denied handler. A handled letter must not look like an open one. */
  private static final String HIDDEN_GROUP = "***";

  @Override
  public List<Course> courses(Message message) {
    permissionChecker.requireMessage(message, PermissionChecker.GET);
    return permissionChecker
        .filterAllowed(admin.courses(message), it -> denial(it.consumerGroup()))
        .stream()
        .map(it -> shown(message, it))
        .toList();
  }

  private Course shown(Message message, Course course) {
    String group = course.consumerGroup();
    String handler = course.handledBy();
    return new Course(
        group,
        course.state(),
        course.attempts(),
        course.steps().stream().map(it -> permissionChecker.showStep(message, group, it)).toList(),
        handler.isEmpty() || denial(handler).isEmpty() ? handler : HIDDEN_GROUP);
  }

  private Optional<String> denial(String group) {
    return permissionChecker.denial(Resource.group(group), PermissionChecker.READ);
  }

  @Override
  public DelayedPage delayed(Optional<String> topic, Optional<String> cursor, int limit) {
    if (topic.isPresent()) {
      permissionChecker.requireTopic(topic.get(), PermissionChecker.GET);
    } else {
      permissionChecker.requireCluster(PermissionChecker.GET);
    }
    DelayedPage page = admin.delayed(topic, cursor, limit);
    MessagePermissions permissions = permissionChecker.messages(PermissionChecker.GET);
    List<DelayedMessage> allowed =
        permissionChecker.filterAllowed(
            page.messages(), it -> permissions.refusal(it.topic(), it.origins()));
    return new DelayedPage(page.total(), page.scanned(), allowed, page.cursor());
  }

  @Override
  public List<Message> recallable(String recallHandle) {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return permissionChecker
        .filterAllowed(
            admin.recallable(recallHandle),
            permissionChecker.messages(PermissionChecker.GET)::refusal)
        .stream()
        .map(permissionChecker.bodies()::show)
        .toList();
  }

  @Override
  public Optional<HeldMessage> delayedMessage(String id) {
    Principal _ = permissionChecker.user();
    return admin
        .delayedMessage(id)
        .map(held -> {
          permissionChecker.requireWithoutNamingTopic(
              held.message(), PermissionChecker.GET, "read this delayed message");
          return new HeldMessage(held.entry(), permissionChecker.bodies().show(held.message()));
        });
  }

  @Override
  public DelayedMessage cancelDelayed(String id, boolean preview) {
    requireToEndDelay(id, "cancel");
    return permissionChecker.asAuthor(() -> admin.cancelDelayed(id, preview));
  }

  @Override
  public DelayedMessage deliverDelayed(String id, boolean preview) {
    requireToEndDelay(id, "deliver");
    return permissionChecker.asAuthor(() -> admin.deliverDelayed(id, preview));
  }

  /** A caller may end the delays in the topics that the caller may view and send to by hand. */
  private void requireToEndDelay(String id, String verb) {
    permissionChecker.requireRole(Role.OPERATE, verb + " delayed messages");
    admin
        .delayedMessage(id)
        .map(HeldMessage::message)
        .ifPresent(message -> {
          permissionChecker.requireWithoutNamingTopic(
              message, PermissionChecker.GET, verb + " this delayed message");
          permissionChecker.requireToSendByHand(message.topic());
        });
  }

  @Override
  public DeadLetterDesk deadLetters() {
    return new CheckedDeadLetters(broker.offsets(), admin.deadLetters(), permissionChecker);
  }

  /**
   * Checks one caller's permissions on dead letters. A caller that may update a group may resend
   * the group's dead letters, unless an ACL entry denies reading them or sending to their original
   * topics.
   */
  private record CheckedDeadLetters(
      OffsetServices offsets, DeadLetterDesk admin, PermissionChecker permissionChecker)
      implements DeadLetterDesk {

    @Override
    public Map<Long, Resend> resends(QueueId letters, List<Long> offsets) {
      permissionChecker.requireTopic(letters.topic(), PermissionChecker.DESCRIBE);
      return admin.resends(letters, offsets);
    }

    @Override
    public Open open(QueueId letters, long fromOffset, long endOffset) {
      permissionChecker.requireTopic(letters.topic(), PermissionChecker.DESCRIBE);
      return admin.open(letters, fromOffset, endOffset);
    }

    @Override
    public Target target(String consumerGroup) {
      permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
      return admin.target(consumerGroup);
    }

    @Override
    public Outcome resend(Order order) {
      permissionChecker.requireGroup(order.consumerGroup(), PermissionChecker.UPDATE);
      if (permissionChecker.hasDeniedTopics()) {
        PermissionChecker.deadLetters(offsets, order)
            .forEach(permissionChecker::requireNotDeniedToSend);
      }
      return admin.resend(order);
    }

    @Override
    public List<Long> removed(QueueId letters) {
      permissionChecker.requireTopic(letters.topic(), PermissionChecker.DESCRIBE);
      return admin.removed(letters);
    }

    @Override
    public boolean isWithHandler(String consumerGroup, Message message) {
      permissionChecker.requireGroup(consumerGroup, PermissionChecker.SUB);
      permissionChecker.requireMessage(message, PermissionChecker.READ);
      return admin.isWithHandler(consumerGroup, message);
    }

    @Override
    public void consumed(String consumerGroup, Letter letter, String operator) {
      permissionChecker.requireGroup(consumerGroup, PermissionChecker.SUB);
      admin.consumed(consumerGroup, letter, operator);
    }
  }
}
