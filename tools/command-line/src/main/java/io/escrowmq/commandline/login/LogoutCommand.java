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

  @Mixin AdminApiClient server = new AdminApiClient();

  @Override
  public Integer call() {
    SavedSessions sessions = server.sessions();
    Optional<SavedSessions.Session> session = sessions.find(server.base());
    if (session.isEmpty()) {
      return server.done("Not logged in at " + server.base());
    }
    sessions.remove(server.base()); // also if the server is down
    try {
      var _ = server.exchange("DELETE", LoginCommand.SESSION, null, session.get().headers());
    } catch (CliException e) {
      if (e.exitCode() != ExitCode.NO_PERMISSION) {
        throw e;
      }
      return server.done("The session at " + server.base() + " had already ended");
    }
    return server.done("Logged out at " + server.base());
  }
}
