package io.escrowmq.commandline.login;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.SavedSessions;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Ends the session of {@link LoginCommand}. */
@Command(name = "logout", description = "Ends the session of 'login', and deletes its file.")
public final class LogoutCommand implements Callable<Integer> {

  @Mixin AdminApiClient api = new AdminApiClient();

  @Override
  public Integer call() {
    SavedSessions sessions = api.sessions();
    Optional<SavedSessions.Session> session = sessions.find(api.base());
    if (session.isEmpty()) {
      return api.done("Not logged in at " + api.base());
    }
    sessions.remove(api.base()); // also if the server is down
    try {
      var _ = api.exchange("DELETE", LoginCommand.SESSION, null, session.get().headers());
    } catch (CliException e) {
      if (e.exitCode() != ExitCode.NO_PERMISSION) {
        throw e;
      }
      return api.done("The session at " + api.base() + " had already ended");
    }
    return api.done("Logged out at " + api.base());
  }
}
