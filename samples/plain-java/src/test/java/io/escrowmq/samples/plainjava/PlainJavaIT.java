package io.escrowmq.samples.plainjava;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the sample's main method against a server. */
@Tag("campaign")
class PlainJavaIT {

  @Test
  void bothMessagesOfAnOrderAreWorkedOn(@TempDir Path folder) throws Exception {
    try (ServerProcess server = ServerProcess.start(folder.resolve("data"))) {
      PlainJava.main(new String[] {server.nameServer()});
      assertThat(FirstMessage.sendAndReceive(server.nameServer())).isEqualTo("one coffee");
    }

    String order = rows("select id from orders").get(0);
    assertThat(rows("select what from done order by what"))
        .containsExactly("invoices " + order, "parcels " + order);
  }

  private static List<String> rows(String query) throws Exception {
    List<String> rows = new ArrayList<>();
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:shop");
        ResultSet row = connection.createStatement().executeQuery(query)) {
      while (row.next()) {
        rows.add(row.getString(1));
      }
    }
    return rows;
  }
}
