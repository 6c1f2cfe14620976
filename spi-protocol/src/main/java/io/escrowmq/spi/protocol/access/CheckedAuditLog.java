package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import java.util.Map;
import java.util.Optional;

/**
 * Checks one caller's permissions on the audit log. Only operators may read the log, and entries
 * about topics and groups that an ACL denies to the caller are omitted.
 */
record CheckedAuditLog(AuditLog log, PermissionChecker permissionChecker) implements AuditLog {

  private static final String RULES_OF_TOPIC = "topic ";

  @Override
  public Page entries(Query query) {
    permissionChecker.requireRole(Role.LOOK, "read the audit log");
    Page page = log.entries(query);
    return new Page(permissionChecker.filterAllowed(page.entries(), this::denial), page.cursor());
  }

  @Override
  public void note(String action, String subject, Map<String, ?> details) {
    permissionChecker.requireRole(Role.ADMIN, "write to the audit log");
    log.note(action, subject, details);
  }

  private Optional<String> denial(AuditEntry entry) {
    String subject = entry.subject();
    return switch (entry.action().substring(0, Math.max(0, entry.action().indexOf('.')))) {
      case "topic", "message" ->
          permissionChecker.denial(Resource.topic(subject), PermissionChecker.READ);
      case "group", "offsets", "dead-letter" ->
          permissionChecker.denial(Resource.group(subject), PermissionChecker.READ);
      case "rules" ->
          subject.startsWith(RULES_OF_TOPIC)
              ? permissionChecker.denial(
                  Resource.topic(subject.substring(RULES_OF_TOPIC.length())),
                  PermissionChecker.READ)
              : Optional.empty();
      default -> Optional.empty();
    };
  }
}
