package io.escrowmq.rehearsal.drills;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Site;
import java.util.List;

/**
 * A runbook of the manual, performed under load. The rehearsal checks health and progress after
 * each drill, and recounts.
 */
public interface Drill {
  /** Returns the drills in the order of a whole run. */
  static List<Drill> all() {
    return List.of(
        new ServerKillDrill(),
        new FailoverDrill(),
        new PasswordDrill(),
        new CertificateDrill(),
        new SnapshotDrill());
  }

  /** Returns the name for {@code --drill}. */
  String name();

  /**
   * Causes the fault, checks that the fault has happened, and follows the runbook until the site is
   * complete again.
   */
  void run(Site site, Load load) throws Exception;
}
