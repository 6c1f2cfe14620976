package io.escrowmq.server.comparison;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.RunningServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.net.InetAddress;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.awaitility.Awaitility;

/**
 * A single server, and three servers with two shards, all in this JVM, with users and with TLS on
 * the REST API.
 */
final class ComparedServers implements AutoCloseable {
  private final Path directory;
  private final Path certificate;
  private final HttpClient client;
  private final Map<String, RunningServer> servers = new ConcurrentHashMap<>();

  ComparedServers(Path directory) throws Exception {
    this.directory = directory;
    X509Bundle bundle =
        new CertificateBuilder()
            .subject("CN=test")
            .addSanIpAddress("127.0.0.1")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    certificate = Files.writeString(directory.resolve("server.pem"), bundle.getCertificatePEM());
    Files.writeString(directory.resolve("server.key"), bundle.getPrivateKeyPEM());
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, new TrustManager[] {bundle.toTrustManager()}, null);
    // The client's address differs from the servers', so audit records show if forwarding loses it.
    client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .localAddress(InetAddress.ofLiteral("127.0.0.2"))
            .sslContext(tls)
            .build();
  }

  /**
   * Starts the servers with the settings of each member's store, and waits until the shards have
   * settled.
   */
  void start(IntFunction<List<String>> store, boolean replicated) {
    start("single", List.of("archive.url=file:" + directory.resolve("single-bucket")));
    IntStream.range(0, 3)
        .boxed()
        .gather(
            Gatherers.mapConcurrent(
                replicated ? 3 : 1,
                it ->
                    start(
                        "member-" + it,
                        Stream.concat(
                                store.apply(it).stream(),
                                // With a shorter lease, a server that stalls on a busy machine
                                // loses its shard.
                                Stream.of(
                                    "cluster.shards=2",
                                    "cluster.lease=20s",
                                    "cluster.server-name=member-" + it,
                                    "archive.url=file:" + directory.resolve("bucket")))
                            .toList())))
        .forEach(RunningServer::url);
    Awaitility.await("two servers to serve one shard each")
        .atMost(Duration.ofMinutes(3))
        .until(() ->
            members().stream()
                .allMatch(it -> knowsBothOwners(it) && (!replicated || knowsFinalLeaders(it))));
  }

  /** Any member can win the first election, and then hands shard n to member n. */
  private boolean knowsFinalLeaders(RunningServer server) {
    return node(server).shards().stream()
        .allMatch(it -> it.server().equals(node(members().get(it.shard())).serverName()));
  }

  private boolean knowsBothOwners(RunningServer server) {
    ClusterServer node = node(server);
    return node.catalog().image().isActive()
        && node.servers().size() == 3
        && node.shards().stream().allMatch(it -> it.isServed())
        && node.brokers().stream()
                .flatMap(it -> node.serverOf(it).stream())
                .map(it -> it.http())
                .filter(it -> !it.isEmpty())
                .distinct()
                .count()
            == 2;
  }

  private RunningServer start(String name, List<String> settings) {
    Stream<String> common =
        Stream.of(
            "security.enabled=true",
            "security.admin-user=admin",
            "security.admin-secret=admin-secret",
            "http.port=0",
            "mqtt.port=0",
            "transactions.four-eyes=true",
            "transactions.check-first=1h",
            "archive.topics=sales",
            "archive.max-wait=1s",
            "jobs.java-options=-XX:TieredStopAtLevel=1");
    Stream<String> tls =
        Stream.of(
            "--server.ssl.certificate=file:" + certificate,
            "--server.ssl.trust-certificate=file:" + certificate,
            "--server.ssl.certificate-private-key=file:" + directory.resolve("server.key"),
            "--server.shutdown=immediate");
    RunningServer server =
        RunningServer.start(
            directory.resolve(name),
            Stream.concat(
                    tls, Stream.concat(common, settings.stream()).map(it -> "--escrowmq." + it))
                .toArray(String[]::new));
    servers.put(name, server);
    return server;
  }

  static ClusterServer node(RunningServer member) {
    return (ClusterServer) member.context().getBean(NodeLifecycle.class).require();
  }

  RunningServer single() {
    return servers.get("single");
  }

  List<RunningServer> members() {
    return IntStream.range(0, 3).mapToObj(it -> servers.get("member-" + it)).toList();
  }

  /** Returns the member that serves exactly these brokers. */
  RunningServer serving(String... brokers) {
    return members().stream()
        .filter(member ->
            NodeLifecycle.brokers(node(member)).stream()
                .map(it -> it.identity().name())
                .toList()
                .equals(List.of(brokers)))
        .findFirst()
        .orElseThrow();
  }

  ComparedSite site(List<RunningServer> asked, long seed) {
    return new ComparedSite(asked, client, certificate, seed);
  }

  @Override
  public void close() {
    client.shutdownNow();
    servers.values().stream()
        .map(it -> CompletableFuture.runAsync(it::close, Thread::startVirtualThread))
        .toList()
        .forEach(CompletableFuture::join);
  }
}
