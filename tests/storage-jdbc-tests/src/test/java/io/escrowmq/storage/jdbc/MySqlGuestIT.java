package io.escrowmq.storage.jdbc;

import org.junit.jupiter.api.Tag;

/** The guest's contract on MySQL. */
@Tag("mysql")
class MySqlGuestIT extends GuestConnectionContract {
  @Override
  String newDatabase() {
    return MySqlServer.adminUrlFor(directory);
  }
}
