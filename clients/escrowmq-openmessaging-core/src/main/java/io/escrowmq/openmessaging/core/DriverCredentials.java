package io.escrowmq.openmessaging.core;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import org.jspecify.annotations.Nullable;

/** The credentials of a producer or consumer. They can be replaced while connections are open. */
public final class DriverCredentials {

  private String user;
  private String secret;
  private @Nullable Wire open;

  /** Creates credentials with the user and secret from the settings. */
  public DriverCredentials(DriverSettings settings) {
    this.user = settings.user();
    this.secret = settings.secret();
  }

  /**
   * Signs all further requests as this user. Thread-safe.
   *
   * @param name empty if the servers do not require authentication
   */
  public synchronized void update(String name, String newSecret) {
    if (!name.isEmpty() && newSecret.isEmpty()) {
      throw new DriverException(DriverErrorCode.BAD_SETTING, "the user " + name + " has no secret");
    }
    user = name;
    secret = newSecret;
    if (open != null) {
      open.signAs(name, newSecret);
    }
  }

  /** Starts a client that signs its requests with these credentials. */
  synchronized EscrowClient start(EscrowClient.Builder settings) {
    EscrowClient client = (user.isEmpty() ? settings : settings.user(user, secret)).start();
    open = new Wire(client);
    return client;
  }
}
