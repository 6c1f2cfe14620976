package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.groups.GroupAdmin;
import io.escrowmq.spi.protocol.groups.GroupStatus;
import io.escrowmq.spi.protocol.groups.QueueStatus;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The status of groups in the queues of one broker name. A pause applies to all names. */
record NamedGroupAdmin(GroupAdmin delegate, QueueNumberMapping mapping) implements GroupAdmin {

  @Override
  public GroupStatus status(String group) {
    return toExternal(delegate.status(group));
  }

  @Override
  public List<GroupStatus> statuses() {
    return delegate.statuses().stream().map(this::toExternal).toList();
  }

  @Override
  public List<GroupStatus> statusesIn(String topic) {
    return delegate.statusesIn(topic).stream().map(this::toExternal).toList();
  }

  @Override
  public List<GroupStatus> statusesOf(List<String> groups) {
    return delegate.statusesOf(groups).stream().map(this::toExternal).toList();
  }

  @Override
  public List<ResetEffect> previewReset(String group, Map<QueueId, Long> offsets) {
    Map<QueueId, Long> inner = new HashMap<>();
    offsets.forEach((queue, offset) -> inner.put(mapping.toInternal(queue), offset));
    return toExternal(
        delegate.previewReset(group, inner),
        ResetEffect::queue,
        (it, queue) -> new ResetEffect(queue, it.from(), it.to(), it.again(), it.skipped()));
  }

  @Override
  public void setPaused(String group, boolean paused) {
    delegate.setPaused(group, paused);
  }

  @Override
  public void ensureExists(String group) {
    delegate.ensureExists(group);
  }

  @Override
  public DeletionEffect previewDeletion(String group) {
    return delegate.previewDeletion(group);
  }

  private GroupStatus toExternal(GroupStatus status) {
    return status.withQueues(
        toExternal(status.queues(), QueueStatus::queue, QueueStatus::withQueue));
  }

  private <T> List<T> toExternal(
      List<T> all, Function<T, QueueId> queueOf, BiFunction<T, QueueId, T> withQueue) {
    Map<QueueId, T> inner = all.stream().collect(Collectors.toMap(queueOf, it -> it));
    return new TreeMap<>(mapping.toExternal(inner))
        .entrySet().stream().map(it -> withQueue.apply(it.getValue(), it.getKey())).toList();
  }
}
