package io.escrowmq.rehearsal.drills;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Site;
import java.nio.file.Path;
import java.util.List;

/**
 * A runbook of the manual, performed under load. The rehearsal checks health and progress after
 * each drill, recounts, and requires that no finding is urgent.
 */
public interface Drill {
  /** Returns the drills in the order of a whole run, for the built source tree under test. */
  static List<Drill> all(Path tree) {
    return List.of(
        new RollingUpdateDrill(tree.toAbsolutePath()),
        new ServerKillDrill(),
        new DrainDrill(),
        new RevocationDrill(),
        new FailoverDrill(),
        new PasswordDrill(),
        new CertificateDrill(),
        new SnapshotDrill(),
        new StoppedConsumerDrill(),
        new GrowthDrill(),
        new ResizeDrill(),
        new LostSiteDrill(),
        new ReceiverRestoreDrill(),
        new SenderRestoreDrill(),
        new StagingCopyDrill(),
        new SecondDatabaseDrill(),
        new MixedLanguagesDrill(tree.toAbsolutePath()));
  }

  /** Returns the name for {@code --drill}. */
  String name();

  /** Whether the site must be installed with the latest release instead of this tree. */
  default boolean startsFromRelease() {
    return false;
  }

  /**
   * Whether a store goes back in time or is copied, or services crash repeatedly. Such a drill
   * needs the guide's retention.
   */
  default boolean isRecovery() {
    return false;
  }

  /** Whether the drill leaves services and settings that the other drills do not expect. */
  default boolean mustBeLast() {
    return false;
  }

  /**
   * Causes the fault, checks that the fault has happened, and follows the runbook until the site is
   * complete again.
   */
  void run(Site site, Load load) throws Exception;
}
