package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.DatabasePair;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import java.util.Collections;
import java.util.List;

/** Changes the database password, and makes the running servers log in again. */
final class PasswordDrill implements Drill {
  private static final String VARIABLE = "DATABASE_PASSWORD";

  @Override
  public String name() {
    return "rotate-password";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    DatabasePair database = site.database();
    String oldPassword = site.secrets().value(VARIABLE);
    List<String> oldSessions = database.serverSessions();
    require(
        "the old password is in use",
        !oldSessions.isEmpty() && database.acceptsPassword(oldPassword));

    site.secrets().generate(VARIABLE);
    database.primary().follow("change-password");
    for (Machine server : site.servers().machines()) {
      server.follow("replace-password-file");
    }
    database.primary().follow("end-sessions");

    require("the old password is refused", !database.acceptsPassword(oldPassword));
    await(
        "all " + oldSessions.size() + " old sessions have ended",
        () -> Collections.disjoint(oldSessions, database.serverSessions()));
  }
}
