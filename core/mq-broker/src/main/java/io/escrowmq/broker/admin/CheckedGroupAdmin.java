package io.escrowmq.broker.admin;

import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.operating.GroupStatus;
import io.escrowmq.broker.operating.WaitingKeyPage;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Checks one caller's permissions on the status and the pauses of groups. */
final class CheckedGroupAdmin implements GroupAdmin {

  private final BrokerServices broker;
  private final GroupAdmin admin;
  private final PermissionChecker permissionChecker;

  CheckedGroupAdmin(BrokerServices broker, GroupAdmin admin, PermissionChecker permissionChecker) {
    this.broker = broker;
    this.admin = admin;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public GroupStatus status(String group) {
    permissionChecker.requireDescribe(Resource.group(group));
    return withoutDeniedTopics(admin.status(group))
        .withShownFailure(it -> permissionChecker.showFailure(group, it.topics(), it.failure()));
  }

  @Override
  public List<GroupStatus> statuses() {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return admin.statuses().stream().map(this::listed).toList();
  }

  @Override
  public List<GroupStatus> statusesIn(String topic) {
    permissionChecker.requireTopic(topic, PermissionChecker.GET);
    return admin.statusesIn(topic).stream().map(CheckedGroupAdmin::withoutFailure).toList();
  }

  @Override
  public List<GroupStatus> statusesOf(List<String> groups) {
    groups.forEach(group -> permissionChecker.requireDescribe(Resource.group(group)));
    return admin.statusesOf(groups).stream().map(this::listed).toList();
  }

  @Override
  public List<ResetEffect> previewReset(String group, Map<QueueId, Long> offsets) {
    permissionChecker.requireGroup(group, PermissionChecker.DESCRIBE);
    offsets
        .keySet()
        .forEach(
            queue -> permissionChecker.requireTopic(queue.topic(), PermissionChecker.DESCRIBE));
    return admin.previewReset(group, offsets);
  }

  @Override
  public void resetWithHandled(String group, Map<QueueId, Long> offsets) {
    permissionChecker.requireGroup(group, PermissionChecker.UPDATE);
    offsets
        .keySet()
        .forEach(it -> permissionChecker.requireTopic(it.topic(), PermissionChecker.UPDATE));
    permissionChecker.runAsAuthor(() -> admin.resetWithHandled(group, offsets));
  }

  @Override
  public boolean skip(String group, QueueId queue, long offset, boolean preview) {
    requireToChange(group, queue, offset);
    return permissionChecker.asAuthor(() -> admin.skip(group, queue, offset, preview));
  }

  @Override
  public boolean retry(String group, QueueId queue, long offset, boolean preview) {
    requireToChange(group, queue, offset);
    return permissionChecker.asAuthor(() -> admin.retry(group, queue, offset, preview));
  }

  @Override
  public WaitingKeyPage waitingKeys(String group, String after, int limit) {
    permissionChecker.requireDescribe(Resource.group(group));
    WaitingKeyPage page = admin.waitingKeys(group, after, limit);
    List<WaitingKeyPage.Entry> allowed =
        permissionChecker.filterAllowed(
            page.keys(),
            it ->
                permissionChecker.messageDenial(
                    it.queue().topic(), it.origins(), PermissionChecker.READ));
    return new WaitingKeyPage(
        allowed.stream().map(it -> shown(group, it)).toList(), page.total(), page.next());
  }

  private WaitingKeyPage.Entry shown(String group, WaitingKeyPage.Entry entry) {
    String topic = entry.queue().topic();
    List<String> topics = Stream.concat(Stream.of(topic), entry.origins().stream()).toList();
    return entry.withTexts(
        permissionChecker.mayRead(topic, entry.origins()) ? entry.key() : "",
        permissionChecker.showFailure(group, topics, entry.failure()));
  }

  private void requireToChange(String group, QueueId queue, long offset) {
    permissionChecker.requireGroup(group, PermissionChecker.UPDATE);
    permissionChecker.requireTopic(queue.topic(), PermissionChecker.UPDATE);
    if (MessageOrigin.isRetryOrDeadLetter(queue.topic())) {
      broker
          .offsets()
          .look(queue, offset, 1)
          .forEach(it -> permissionChecker.requireMessage(it, PermissionChecker.UPDATE));
    }
  }

  @Override
  public void deleteOffsets(String group, String topic, boolean preview) {
    permissionChecker.requireGroup(group, PermissionChecker.UPDATE);
    permissionChecker.requireTopic(topic, PermissionChecker.UPDATE);
    permissionChecker.runAsAuthor(() -> admin.deleteOffsets(group, topic, preview));
  }

  @Override
  public void setPaused(String group, boolean paused) {
    permissionChecker.requireGroup(group, PermissionChecker.UPDATE);
    permissionChecker.runAsAuthor(() -> admin.setPaused(group, paused));
  }

  @Override
  public void ensureExists(String group) {
    permissionChecker.requireGroup(group, PermissionChecker.CREATE_OR_UPDATE);
    admin.ensureExists(group);
  }

  @Override
  public DeletionEffect previewDeletion(String group) {
    permissionChecker.requireToDeleteGroup(broker, group);
    return admin.previewDeletion(group);
  }

  private GroupStatus listed(GroupStatus status) {
    return withoutFailure(withoutDeniedTopics(status));
  }

  /** Lists omit exceptions, because reading one is audited. */
  private static GroupStatus withoutFailure(GroupStatus status) {
    return status.withShownFailure(_ -> ConsumerFailure.UNKNOWN);
  }

  private GroupStatus withoutDeniedTopics(GroupStatus status) {
    if (!permissionChecker.hasDeniedTopics()) {
      return status;
    }

    return status.withQueues(
        permissionChecker.filterAllowed(
            status.queues(),
            it ->
                permissionChecker.messageDenial(
                    it.queue().topic(), List.of(), PermissionChecker.READ)));
  }
}
