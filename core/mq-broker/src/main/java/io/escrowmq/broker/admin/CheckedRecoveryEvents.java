package io.escrowmq.broker.admin;

import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;

/** Checks one caller's permissions on recovery events. */
final class CheckedRecoveryEvents implements RecoveryEvents {

  private static final int PAGE_SIZE = 5_000;
  private static final String READ = "read recovery events";

  private final RecoveryEvents events;
  private final PermissionChecker permissionChecker;

  CheckedRecoveryEvents(RecoveryEvents events, PermissionChecker permissionChecker) {
    this.events = events;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public List<RecoveryEvent> list() {
    permissionChecker.requireRole(Role.LOOK, READ);
    return events.list();
  }

  @Override
  public List<RecoveryEvent> reportedHere() {
    permissionChecker.requireRole(Role.LOOK, READ);
    return events.reportedHere();
  }

  @Override
  public Optional<RecoveryEvent> find(String id) {
    permissionChecker.requireRole(Role.LOOK, READ);
    return events.find(id);
  }

  @Override
  public MessagePage messages(String id, String afterMessageId, int limit) {
    permissionChecker.requireRole(Role.LOOK, READ);
    MessagePage page = events.messages(id, afterMessageId, limit);
    return new MessagePage(
        permissionChecker.filterAllowed(page.messages(), it -> denial(it.message().topic())),
        page.next());
  }

  @Override
  public void recordExport(String id) {
    permissionChecker.requireRole(Role.LOOK, READ);
    requireAllMessages(id);
    permissionChecker.runAsAuthor(() -> events.recordExport(id));
  }

  @Override
  public HoldPage held(String id, String cursor, int limit) {
    permissionChecker.requireRole(Role.LOOK, READ);
    HoldPage page = events.held(id, cursor, limit);
    return new HoldPage(
        permissionChecker.filterAllowed(page.messages(), it -> denial(it.message().topic())),
        page.next());
  }

  @Override
  public long decide(String id, QuarantineDecision decision) {
    permissionChecker.requireRole(Role.OPERATE, "decide on quarantined messages");
    requireAllMessages(id);
    return permissionChecker.asAuthor(() -> events.decide(id, decision));
  }

  @Override
  public Optional<RecoveryEvent> close(String id) {
    permissionChecker.requireRole(Role.OPERATE, "close a recovery event");
    requireAllMessages(id);
    return permissionChecker.asAuthor(() -> events.close(id));
  }

  /** A reconciliation with a partial list would miss transfers. */
  private void requireAllMessages(String id) {
    if (!permissionChecker.hasDeniedTopics()) {
      return;
    }
    for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
      MessagePage page = events.messages(id, after.get(), PAGE_SIZE);
      page.messages()
          .forEach(it -> permissionChecker.throwIfRejected(denial(it.message().topic())));
      after = page.next();
    }
    for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
      HoldPage page = events.held(id, after.get(), PAGE_SIZE);
      page.messages()
          .forEach(it -> permissionChecker.throwIfRejected(denial(it.message().topic())));
      after = page.next();
    }
  }

  private Optional<String> denial(String topic) {
    return permissionChecker.messageDenial(topic, List.of(), PermissionChecker.READ);
  }
}
