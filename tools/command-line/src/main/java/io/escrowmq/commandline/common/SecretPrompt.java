package io.escrowmq.commandline.common;

import java.io.Console;
import java.util.Optional;

/** Asks for a user's existing secret on the terminal. */
public final class SecretPrompt {

  private SecretPrompt() {}

  /** Returns the secret; empty if there is no terminal or the user enters nothing. */
  public static Optional<String> ask(String user) {
    return Optional.ofNullable(System.console())
        .filter(Console::isTerminal)
        .map(console -> console.readPassword("Secret of %s: ", user))
        .map(String::new)
        .filter(secret -> !secret.isEmpty());
  }
}
