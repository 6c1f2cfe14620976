package io.escrowmq.broker.admin;

import io.escrowmq.broker.history.FindingAcknowledgements;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks one caller's permissions on acknowledgements. An operator cannot acknowledge a finding
 * about a denied topic or group, because the operator cannot examine the loss.
 */
final class CheckedAcknowledgements implements FindingAcknowledgements {

  private final FindingAcknowledgements acknowledgements;
  private final PermissionChecker permissionChecker;

  CheckedAcknowledgements(
      FindingAcknowledgements acknowledgements, PermissionChecker permissionChecker) {
    this.acknowledgements = acknowledgements;
    this.permissionChecker = permissionChecker;
  }

  @Override
  public Optional<Acknowledgement> find(String id) {
    permissionChecker.requireRole(Role.LOOK, "read the state of a finding");
    return acknowledgements.find(id);
  }

  @Override
  public void acknowledge(SeenFinding finding) {
    permissionChecker.requireRole(Role.OPERATE, "acknowledge a finding");
    Stream.of(finding.subject(), finding.topic())
        .filter(name -> !name.isEmpty())
        .flatMap(name -> Stream.of(Resource.topic(name), Resource.group(name)))
        .forEach(it ->
            permissionChecker.throwIfRejected(
                permissionChecker.denial(it, PermissionChecker.READ)));
    permissionChecker.runAsAuthor(() -> acknowledgements.acknowledge(finding));
  }
}
