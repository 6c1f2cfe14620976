package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.NodeSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/**
 * The main class of a {@link ChildNode}. The arguments are a directory, followed by the protocol
 * id, name and value of each protocol option.
 */
final class ChildNodeMain {

  private ChildNodeMain() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path directory = Path.of(arguments[0]);
    Map<String, Map<String, String>> options = new HashMap<>();
    for (int i = 1; i < arguments.length; i += 3) {
      options
          .computeIfAbsent(arguments[i], _ -> new HashMap<>())
          .put(arguments[i + 1], arguments[i + 2]);
    }
    NodeSettings settings = KitNodes.settings(directory.resolve("store"));
    for (Map.Entry<String, Map<String, String>> protocol : options.entrySet()) {
      settings = settings.withProtocol(protocol.getKey(), protocol.getValue());
    }
    EscrowNode node = EscrowNode.start(settings);
    Runtime.getRuntime().addShutdownHook(new Thread(node::close, "shutdown"));
    writeEndpoints(directory, node.endpoints());
    new CountDownLatch(1).await();
  }

  /** Returns the file to which a node writes its endpoints once it is listening. */
  static Path endpoints(Path directory) {
    return directory.resolve("endpoints.txt");
  }

  private static void writeEndpoints(Path directory, Map<String, InetSocketAddress> endpoints)
      throws IOException {
    List<String> lines =
        endpoints.entrySet().stream()
            .map(it ->
                it.getKey()
                    + " "
                    + it.getValue().getAddress().getHostAddress()
                    + " "
                    + it.getValue().getPort())
            .toList();
    Path unfinished = Files.write(directory.resolve("endpoints.part"), lines);
    Files.move(unfinished, endpoints(directory), StandardCopyOption.ATOMIC_MOVE);
  }

  static Map<String, InetSocketAddress> readEndpoints(Path file) throws IOException {
    Map<String, InetSocketAddress> endpoints = new HashMap<>();
    for (String line : Files.readAllLines(file)) {
      String[] words = line.split(" ", -1);
      endpoints.put(words[0], new InetSocketAddress(words[1], Integer.parseInt(words[2])));
    }
    return endpoints;
  }
}
