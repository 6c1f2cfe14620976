package io.escrowmq.broker.operating;

import io.escrowmq.broker.members.GroupUse;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;

/** Reports the lag of consumer groups, and pauses groups. Blocking and thread-safe. */
public interface GroupAdmin {

  /** Returns the status of a group. Needs no message from the archive. */
  GroupStatus status(String group);

  /** Returns the status of all groups in name order, from one scan of the store. */
  List<GroupStatus> statuses();

  /** Returns the status of each given group, and reads only the offsets of these groups. */
  List<GroupStatus> statusesOf(List<String> groups);

  /** Like {@link #statuses}, but only with the queues of a topic and the groups that read them. */
  List<GroupStatus> statusesIn(String topic);

  /**
   * Returns the effect that resetting a group to these offsets would have, by queue in ascending
   * order. Rejects a group that cannot be reset, and an offset outside its queue.
   */
  List<ResetEffect> previewReset(String group, Map<QueueId, Long> offsets);

  /**
   * Like {@link GroupProgress#move}, but the group also receives the messages whose dead letters a
   * handler has consumed or has yet to finish. Rejects a retry topic.
   */
  void resetWithHandled(String group, Map<QueueId, Long> offsets);

  /**
   * Moves the group's first unfinished message of a queue to the group's dead letters, and lets the
   * queue's consumer continue behind the message. Does the same with the first message of a waiting
   * key; if that message is dead, its key continues and its letter stays open.
   *
   * @param preview true to check the request without changing anything
   * @return false, without a change, if the message at the offset is neither of these
   */
  boolean skip(String group, QueueId queue, long offset, boolean preview);

  /**
   * Ends the delay before the redelivery of a waiting key's first message.
   *
   * @param preview true to check the request without changing anything
   * @return false, without a change, if the message at the offset awaits no such redelivery
   */
  boolean retry(String group, QueueId queue, long offset, boolean preview);

  /**
   * Returns up to {@code limit} of a group's waiting keys.
   *
   * @param after {@link WaitingKeyPage#next} of the previous page, or empty for the first page
   */
  WaitingKeyPage waitingKeys(String group, String after, int limit);

  /**
   * Deletes a group's offsets and leases in a topic, so that the group neither lags nor keeps
   * messages there. Rejects a topic that the group's consumers still read.
   *
   * @param preview true to check the request without changing anything
   */
  void deleteOffsets(String group, String topic, boolean preview);

  /**
   * Pauses or resumes a group, durably. The pulls and pops of a paused group wait as if there were
   * no messages; its acknowledgements, commits and resets are accepted.
   */
  void setPaused(String group, boolean paused);

  /** Creates a group with the broker's default settings, unless the group exists. */
  void ensureExists(String group);

  /** Returns the effect of deleting a group. Rejects the group of a link or stream application. */
  DeletionEffect previewDeletion(String group);

  /**
   * The effect of deleting a group.
   *
   * @param deadLetters the number of open dead letters, which are lost
   * @param retries the number of pending retries and resent dead letters, which are lost
   * @param unread the number of unconsumed messages that stay in their topics
   * @param use the consumers that would create the group again
   * @param unstarted whether the group has passed no stored message, and no receive waits for one
   */
  record DeletionEffect(
      long deadLetters, long retries, long unread, GroupUse use, boolean unstarted) {

    /** Returns the number of messages that the group has yet to finish. */
    public long unfinished() {
      return deadLetters + retries + unread;
    }

    /** Adds the effect on another broker. */
    public DeletionEffect plus(DeletionEffect other) {
      return new DeletionEffect(
          deadLetters + other.deadLetters,
          retries + other.retries,
          unread + other.unread,
          use.plus(other.use),
          unstarted && other.unstarted);
    }

    /**
     * Returns the use that opposes a request which names the group. The leases of an unstarted
     * group do not: a script leaves them when it only inspects messages, and a consumer that
     * recreates such a group repeats no acknowledged message.
     */
    public GroupUse useAgainstExplicitDeletion() {
      return unstarted ? new GroupUse(use.members(), false, use.remainingMs()) : use;
    }
  }

  /**
   * The effect of a reset on one queue.
   *
   * @param again the number of consumed messages that the group receives again
   * @param skipped the number of unconsumed messages that the group does not receive
   * @param handled the number of messages that are left out because a handler has their dead
   *     letters
   */
  record ResetEffect(QueueId queue, long from, long to, long again, long skipped, long handled) {}
}
