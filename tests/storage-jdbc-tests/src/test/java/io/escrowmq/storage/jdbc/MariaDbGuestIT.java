package io.escrowmq.storage.jdbc;

import org.junit.jupiter.api.Tag;

/** The guest's contract on MariaDB. */
@Tag("mariadb")
class MariaDbGuestIT extends GuestConnectionContract {
  @Override
  String newDatabase() {
    return MariaDbServer.urlFor(directory);
  }
}
