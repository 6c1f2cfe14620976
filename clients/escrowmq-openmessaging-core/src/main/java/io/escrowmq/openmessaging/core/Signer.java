package io.escrowmq.openmessaging.core;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import org.jspecify.annotations.Nullable;

/** The user of a producer or a consumer. Another one can take over while connections are open. */
public final class Signer {

  private String user;
  private String secret;
  private @Nullable Wire open;

  /** For the user of the settings. */
  public Signer(DriverSettings settings) {
    this.user = settings.user();
    this.secret = settings.secret();
  }

  /**
   * Signs as this user from now on. Thread-safe.
   *
   * @param name empty if the servers ask nobody who they are
   */
  public synchronized void use(String name, String newSecret) {
    if (!name.isEmpty() && newSecret.isEmpty()) {
      throw new DriverException(Problem.BAD_SETTING, "the user " + name + " has no secret");
    }
    user = name;
    secret = newSecret;
    if (open != null) {
      open.signAs(name, newSecret);
    }
  }

  /** Starts a client that signs as this says. */
  synchronized EscrowClient start(EscrowClient.Builder settings) {
    EscrowClient client = (user.isEmpty() ? settings : settings.user(user, secret)).start();
    open = new Wire(client);
    return client;
  }
}
