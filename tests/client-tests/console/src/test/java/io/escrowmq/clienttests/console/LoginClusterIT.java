package io.escrowmq.clienttests.console;

import static io.escrowmq.clienttests.console.LdapServer.SETTLERS;
import static io.escrowmq.clienttests.console.LdapServer.VIEWERS;
import static io.escrowmq.clienttests.console.LdapServer.password;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Logins at two servers that forward requests to each other, with the command line, and with
 * providers whose certificates are from a private authority.
 */
@Tag("campaign")
final class LoginClusterIT {

  private static final String OPERATORS = "cn=operators,ou=Groups," + LdapServer.BASE;

  @TempDir private static Path folder;
  private static PrivateAuthority authority;
  private static LdapServer directory;
  private static OpenIdServer provider;
  private static TcpGate firstDirectory;
  private static ServerProcess first;
  private static ServerProcess second;

  @BeforeAll
  static void start() throws Exception {
    authority = PrivateAuthority.create(folder.resolve("ca.pem"));
    directory = new LdapServer(authority, true);
    provider = new OpenIdServer(folder, authority);
    firstDirectory = new TcpGate(directory.gate().port());
    firstDirectory.set(TcpGate.State.CLOSED);
    directory.addPerson("ann", VIEWERS, SETTLERS);
    directory.addGroup(OPERATORS, "ann");
    Files.writeString(folder.resolve("client-secret"), "s3cret+/=\n");
    first = member("first");
    second = member("second");
    RestUser admin = RestUser.basic(first.http(), "admin", "admin-secret");
    await("each server to serve one broker")
        .atMost(Duration.ofMinutes(3))
        .untilAsserted(() ->
            assertThat(admin.get(200, "/cluster"))
                .contains("\"server\":\"first/", "\"server\":\"second/")
                .doesNotContain("\"served\":false"));
  }

  @AfterAll
  static void stop() throws Exception {
    first.close();
    second.close();
    firstDirectory.close();
    provider.close();
    directory.close();
  }

  private static ServerProcess member(String name) {
    List<String> more = new ArrayList<>(Database.settings("login"));
    more.add("--escrowmq.cluster.shards=2");
    more.add("--escrowmq.cluster.server-name=" + name);
    more.add("--escrowmq.cluster.lease=20s");
    return server(name, Map.of(), more);
  }

  private static ServerProcess server(String name, Map<String, String> changes, List<String> more) {
    Map<String, Object> security = new LinkedHashMap<>();
    security.put("enabled", true);
    security.put("admin-user", "admin");
    security.put("admin-secret", "admin-secret");
    security.put(
        "ldap.url",
        "ldaps://localhost:"
            + firstDirectory.port()
            + ", ldaps://localhost:"
            + directory.gate().port());
    security.put("ldap.tls-authority", authority.pem());
    security.put("ldap.bind-dn", LdapServer.READER);
    security.put("ldap.bind-password", "reader-secret");
    security.put("ldap.user-base", LdapServer.BASE);
    security.put("ldap.group-base", LdapServer.BASE);
    security.put("ldap.roles.operate", OPERATORS);
    security.put("ldap.roles.settle", OPERATORS);
    security.put("oidc.issuer", provider.issuer());
    security.put("oidc.tls-authority", authority.pem());
    security.put("oidc.client-id", OpenIdServer.CLIENT);
    security.put("oidc.client-secret-file", folder.resolve("client-secret"));
    security.put("oidc.groups-claim", OpenIdServer.GROUPS_CLAIM);
    security.put("oidc.roles.operate", "operator");
    security.putAll(changes);
    List<String> settings = new ArrayList<>(more);
    security.forEach((key, value) -> settings.add("--escrowmq.security." + key + "=" + value));
    return ServerProcess.startQuickly(ServerProcess.jar(), folder.resolve(name), settings);
  }

  @Test
  void forwardedRequestsKeepThePerson() throws Exception {
    // One of the servers does not own the catalog, and forwards.
    assertKeepsThePerson(first, "first");
    assertKeepsThePerson(second, "second");
  }

  private static void assertKeepsThePerson(ServerProcess server, String prefix) throws Exception {
    Map<String, RestUser> people =
        Map.of(
            prefix + "-by-basic", RestUser.basic(server.http(), "ANN", password("ann")),
            prefix + "-by-session", RestUser.session(server.http(), "ann", password("ann")),
            prefix + "-by-token",
                RestUser.bearer(server.http(), provider.token("Ann", "operator")));
    for (var person : people.entrySet()) {
      person.getValue().send(201, "POST", "/topics", "{'name':'" + person.getKey() + "'}");
      assertCreatedOnBothBrokers(person.getKey(), "sso/ann");
      person.getValue().send(403, "PUT", "/users/x", "{'secret':'x-secret'}");
    }
  }

  @Test
  void theCommandLineLogsInThroughABrowser() throws Exception {
    provider.setAccount("Bo", "operator");
    for (boolean paste : List.of(false, true)) {
      Process login = mq(Map.of(), "login");
      try (BufferedReader output = login.inputReader(UTF_8);
          HttpClient browser = HttpClient.newBuilder().sslContext(authority.tls()).build()) {
        String url = output.lines().filter(it -> it.contains("https:")).findFirst().orElseThrow();
        URI back = RestUser.signIn(browser, url.strip());
        if (paste) {
          login.getOutputStream().write((back + "\n").getBytes(UTF_8));
          login.getOutputStream().flush();
        } else {
          HttpRequest redirect = HttpRequest.newBuilder(back).build();
          assertThat(browser.send(redirect, HttpResponse.BodyHandlers.ofString()).body())
              .contains("Close this page");
        }
        assertThat(output.lines().collect(Collectors.joining("\n")))
            .contains("as sso/bo; roles: LOOK, OPERATE");
        assertThat(login.waitFor()).isZero();
      } finally {
        login.destroy();
      }
    }
    try (Stream<Path> files = Files.list(folder.resolve("state/escrowmq/sessions"))) {
      assertThat(Files.getPosixFilePermissions(files.findFirst().orElseThrow()))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    run(0, Map.of(), "topic", "create", "by-login");
    assertCreatedOnBothBrokers("by-login", "sso/bo");
    assertThat(run(0, Map.of(), "logout")).contains("Logged out");
    assertThat(run(5, Map.of(), "topic", "list")).contains("login");
  }

  @Test
  void theCommandLineTakesPasswordsAndTokens() throws Exception {
    run(0, Map.of("MQ_USER", "ann", "MQ_SECRET", password("ann")), "topic", "list");
    Path secret = Files.writeString(folder.resolve("secret"), password("ann") + "\r\n", UTF_16);
    assertThat(run(0, Map.of(), "login", "--user", "ann", "--secret-file", secret.toString()))
        .contains("as sso/ann");
    // With credentials, the command line must not name an operator of its own.
    run(0, Map.of(), "tx-rules set --group g --interval 1m --broker escrowmq-1".split(" ", -1));
    run(0, Map.of(), "logout");
    Path token =
        Files.writeString(folder.resolve("token"), provider.token("cy", "operator") + "\n");
    run(0, Map.of(), "topic", "create", "by-file", "--token-file", token.toString());
    assertCreatedOnBothBrokers("by-file", "sso/cy");
    long past = Instant.now().minusSeconds(120).getEpochSecond();
    String expired =
        provider.token(
            OpenIdServer.claims("cy", "operator"),
            Map.of("iat", past - 9, "nbf", past - 9, "exp", past));
    assertThat(run(5, Map.of("MQ_TOKEN", expired), "topic", "list")).contains("expired at");
  }

  @Test
  void anAcceptedPasswordIsRememberedButNoOther() throws Exception {
    directory.addPerson("dee");
    directory.set("dee", "uid", "d.smith");
    directory.addGroup("cn=night,ou=Groups," + LdapServer.BASE, "dee");
    Map<String, String> changes =
        Map.of(
            "ldap.recheck-interval",
            "1h",
            "ldap.roles.look",
            "cn=night,ou=groups," + LdapServer.BASE,
            "ldap.name-attribute",
            "uid",
            "ldap.timeout",
            "3s",
            "oidc.timeout",
            "3s");
    try (ServerProcess server = server("remembers", changes, List.of())) {
      RestUser dee = RestUser.basic(server.http(), "dee", password("dee"));
      assertThat(dee.get(200, "/session")).contains("sso/d.smith");
      directory.gate().set(TcpGate.State.SILENT);
      provider.gate().set(TcpGate.State.SILENT);
      dee.get(200, "/session");
      RestUser.basic(server.http(), "dee", "wrong").get(503, "/session");
      RestUser.bearer(server.http(), provider.token("dee", "operator")).get(503, "/session");
    } finally {
      directory.gate().set(TcpGate.State.OPEN);
      provider.gate().set(TcpGate.State.OPEN);
    }
  }

  @Test
  void certificatesOfAnotherAuthorityOrHostAreRefused() throws Exception {
    String other = PrivateAuthority.create(folder.resolve("other.pem")).pem().toString();
    assertBothFail(
        "authority",
        Map.of("ldap.tls-authority", other, "oidc.tls-authority", other),
        "(?i)signature|certification path");
    try (LdapServer startTls = new LdapServer(authority, false)) {
      startTls.addPerson("ann", OPERATORS);
      String issuer = provider.issuer().replace("localhost", "127.0.0.1");
      assertBothFail(
          "host",
          Map.of("ldap.url", "ldaps://127.0.0.1:" + directory.gate().port(), "oidc.issuer", issuer),
          "subject alternative");
      assertBothFail(
          "start-tls",
          Map.of(
              "ldap.url",
              "ldap://127.0.0.1:" + startTls.gate().port(),
              "ldap.start-tls",
              "true",
              "oidc.issuer",
              issuer),
          "subject alternative");
      assertThat(startTls.binds()).allMatch(String::isEmpty);
    }
  }

  @Test
  void aServerThatHangsBeforeStartTlsDelaysOnlyOneLogin() throws Exception {
    try (LdapServer working = new LdapServer(authority, false);
        TcpGate hanging = new TcpGate(working.gate().port())) {
      working.addPerson("ann");
      working.addGroup(OPERATORS, "ann");
      hanging.set(TcpGate.State.SILENT);
      String urls =
          "ldap://localhost:" + hanging.port() + ",ldap://localhost:" + working.gate().port();
      var changes = Map.of("ldap.url", urls, "ldap.start-tls", "true", "ldap.timeout", "3s");
      try (ServerProcess server = server("failover", changes, List.of())) {
        RestUser ann = RestUser.basic(server.http(), "ann", password("ann"));
        ann.get(200, "/session");
        RestUser.basic(server.http(), "ann", "wrong").get(401, "/session");

        assertThat(ann.get(200, "/actuator/prometheus"))
            .contains("escrowmq_rest_ldap_failures_total 1.0");
      }
    }
  }

  @Test
  void wrongSettingsAreNamedInTheLog() throws Exception {
    assertBothFail(
        "settings",
        Map.of("ldap.bind-password", "outdated", "oidc.issuer", provider.issuer() + "/"),
        "refuses bind-dn|the provider's issuer is");
  }

  private static void assertBothFail(String name, Map<String, String> changes, String cause)
      throws Exception {
    try (ServerProcess server = server(name, changes, List.of())) {
      RestUser.basic(server.http(), "ann", password("ann")).get(503, "/session");
      RestUser.bearer(server.http(), provider.token("ann", "operator")).get(503, "/session");
      await()
          .untilAsserted(() ->
              assertThat(
                      Files.readAllLines(server.log()).stream()
                          .filter(it -> it.contains("Logins at")))
                  .hasSize(2)
                  .allSatisfy(line -> assertThat(line).containsPattern(cause)));
    }
  }

  private static void assertCreatedOnBothBrokers(String topic, String person) throws Exception {
    RestUser admin = RestUser.basic(second.http(), "admin", "admin-secret");
    for (String broker : List.of("escrowmq-0", "escrowmq-1")) {
      admin.get(200, "/topics/" + topic + "?broker=" + broker);
    }
    assertThat(admin.get(200, "/audit?action=topic.create&limit=1&subject=" + topic))
        .contains("\"" + topic + "\"", "\"" + person + "\"");
  }

  private static String run(int exitCode, Map<String, String> environment, String... words)
      throws Exception {
    Process process = mq(environment, words);
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  private static Process mq(Map<String, String> environment, String... words) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-jar", ServerProcess.jar().toString(), "cli"));
    command.addAll(List.of(words));
    command.addAll(List.of("--server", first.http()));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("MQ_"));
    builder.environment().put("XDG_CONFIG_HOME", folder.resolve("config").toString());
    builder.environment().put("LC_ALL", "C.UTF-8");
    builder.environment().put("XDG_STATE_HOME", folder.resolve("state").toString());
    builder.environment().putAll(environment);
    return builder.start();
  }
}
