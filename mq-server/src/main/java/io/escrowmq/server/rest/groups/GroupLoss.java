package io.escrowmq.server.rest.groups;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.members.GroupUse;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.server.rest.MessageLossGuard;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The effect of deleting a group.
 *
 * @param messages the number of messages that the group never finishes: the sum of the next three
 * @param deadLetters the number of dead letters that have not been resent
 * @param waitingForRetry the number of failed messages that would be redelivered
 * @param unread the number of messages that the group has not received yet; they stay in their
 *     topics until the retention deletes them
 * @param members the members that must be stopped first
 * @param inUseForMs the further silence after which the consumers without membership count as
 *     stopped; absent if there are none
 * @param busy present if such a consumer waits for messages, or has unacknowledged ones
 * @param unstarted present if the group has passed no stored message, and no receive waits for one.
 *     Unacknowledged messages then do not prevent the deletion
 * @param version changes with the group's settings
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record GroupLoss(
    long messages,
    long deadLetters,
    long waitingForRetry,
    long unread,
    List<String> members,
    @Nullable Long inUseForMs,
    @Nullable Boolean busy,
    @Nullable Boolean unstarted,
    @Nullable String version) {

  static GroupLoss of(GroupAdmin.DeletionEffect effect, String version) {
    GroupUse use = effect.use();
    return new GroupLoss(
        effect.unfinished(),
        effect.deadLetters(),
        effect.retries(),
        effect.unread(),
        use.members(),
        use.remainingMs() > 0 ? (Long) use.remainingMs() : null,
        use.busy() ? (Boolean) true : null,
        effect.unstarted() ? (Boolean) true : null,
        version);
  }

  GroupAdmin.DeletionEffect effect() {
    return new GroupAdmin.DeletionEffect(
        deadLetters,
        waitingForRetry,
        unread,
        new GroupUse(
            members, Boolean.TRUE.equals(busy), Objects.requireNonNullElse(inUseForMs, 0L)),
        Boolean.TRUE.equals(unstarted));
  }

  void requireAccepted(@Nullable Long expected) {
    GroupUseGuard.requireIdle(effect().useAgainstExplicitDeletion());
    MessageLossGuard.require(expected, messages, "unfinished messages of the group");
  }
}
