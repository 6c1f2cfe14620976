package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.admin.ConsumeStatsEncoder;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.groups.GroupAdmin;
import io.escrowmq.spi.protocol.groups.GroupStatus;
import io.escrowmq.spi.protocol.groups.QueueStatus;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Derives the status of groups from their positions. Remoting uses no other call. */
record FakeGroupAdmin(GroupProgress progress) implements GroupAdmin {

  @Override
  public GroupStatus status(String group) {
    List<QueueStatus> queues = new ArrayList<>();
    new TreeMap<>(progress.places(group, ConsumeStatsEncoder.topics(progress.of(group))))
        .forEach((queue, place) ->
            queues.add(
                new QueueStatus(
                    queue,
                    new QueueBounds(0, place.maxOffset()),
                    place.offset(),
                    place.behind(),
                    0,
                    0,
                    Optional.empty(),
                    Optional.empty())));
    return new GroupStatus(group, Optional.empty(), false, 0, queues);
  }

  @Override
  public List<GroupStatus> statuses() {
    return progress.all().keySet().stream().map(this::status).toList();
  }

  @Override
  public List<GroupStatus> statusesIn(String topic) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<ResetEffect> previewReset(String group, Map<QueueId, Long> offsets) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void setPaused(String group, boolean paused) {
    throw new UnsupportedOperationException();
  }

  @Override
  public DeletionEffect previewDeletion(String group) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void ensureExists(String group) {
    throw new UnsupportedOperationException();
  }
}
