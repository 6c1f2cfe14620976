package io.escrowmq.benchmarks.transfer;

import io.escrowmq.server.process.ServerProcess;
import java.lang.management.ManagementFactory;
import java.util.List;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/** Reads the number of requests that the clients of all sides have sent to a broker. */
final class BrokerRequestCounts {
  private static final String METRIC = "escrowmq_remoting_requests_total";

  private BrokerRequestCounts() {}

  static long of(ServerProcess server) {
    return (long)
        server
            .get("/actuator/prometheus")
            .lines()
            .filter(line -> line.startsWith(METRIC))
            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
            .reduce(Double::sum)
            .orElseThrow(() -> new IllegalStateException("the server has no metric " + METRIC));
  }

  static long ofKafka() {
    MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
    long requests = 0;
    try {
      for (String role : List.of("producer", "consumer")) {
        ObjectName clients = new ObjectName("kafka." + role + ":type=" + role + "-metrics,*");
        for (ObjectName client : beans.queryNames(clients, null)) {
          requests += ((Number) beans.getAttribute(client, "request-total")).longValue();
        }
      }
    } catch (JMException e) {
      throw new IllegalStateException("the metrics of Kafka's clients cannot be read", e);
    }
    return requests;
  }
}
