package io.escrowmq.compatibility;

import java.nio.file.Path;

/** Modules that users compile their programs against. */
enum Api {
  CLIENT("client-java", ".*"),
  LIGHT("client-light", ".*"),
  SPRING("spring", ".*"),
  STARTER("spring-boot-starter", ".*"),
  TESTING("testing", ".*"),
  INBOX("inbox", ".*"),
  STORAGE("spi-storage", ".*"),
  /** Who writes a protocol implements these; the others are the broker's, which may add to them. */
  PROTOCOL("spi-protocol", "ClientConnection|ProtocolProvider|ProtocolServer");

  private final String folder;

  /** Simple names of interfaces, as a regular expression. */
  private final String implementedByUsers;

  Api(String folder, String implementedByUsers) {
    this.folder = folder;
    this.implementedByUsers = implementedByUsers;
  }

  Path module() {
    return Path.of("..", "..", folder);
  }

  /** What it was, without code. */
  Path baseline() {
    return Path.of("src", "test", "resources", "api", folder + ".zip");
  }

  /** True if a new abstract method in the interface breaks somebody's class. */
  boolean isImplementedByUsers(String interfaceName) {
    return interfaceName.substring(interfaceName.lastIndexOf('.') + 1).matches(implementedByUsers);
  }
}
