package io.escrowmq.rehearsal.site;

import java.util.List;

/** The machines for a copy of the message database, and for one server on that copy. */
public record StagingSite(Machine server, Machine database) {

  /**
   * Copies production's message database, gives the copy new ids, and starts the server. Sets the
   * server's variable {@code CLUSTER} to the printed id.
   */
  public void start(Site production) throws Exception {
    production.database().configure(database, production.authority());
    database.follow("create-standby");
    database.follow("promote-standby");
    production.authority().trustOn(server, "/etc/bank");
    ServerCluster.configure(server, production.authority());
    String printed = server.follow("separate-copy");
    server.setVariable("CLUSTER", printed.replaceFirst("(?s).*cluster id: (\\w+).*", "$1"));
    server.follow("start-server");
    production.servers().awaitServedBy(List.of(server));
  }

  public void stop() throws Exception {
    server.kill();
    database.kill();
  }
}
