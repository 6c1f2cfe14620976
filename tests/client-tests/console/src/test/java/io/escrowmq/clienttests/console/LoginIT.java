package io.escrowmq.clienttests.console;

import static io.escrowmq.clienttests.console.LdapServer.SETTLERS;
import static io.escrowmq.clienttests.console.LdapServer.VIEWERS;
import static io.escrowmq.clienttests.console.LdapServer.password;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.OAuth2Error;
import io.escrowmq.server.process.ServerProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.By;

/**
 * Operators log in at a directory (StartTLS) and at an OpenID provider, by REST and in a browser.
 */
final class LoginIT {

  private static LdapServer directory;
  private static OpenIdServer provider;
  private static ServerProcess server;
  private static RestUser admin;

  @BeforeAll
  static void startWhileBothAreDown(@TempDir Path folder) throws Exception {
    PrivateAuthority authority = PrivateAuthority.create(folder.resolve("ca.pem"));
    directory = new LdapServer(authority, false);
    provider = new OpenIdServer(folder, null);
    // The provider loads its classes at the first requests, which must not count as an outage.
    for (String path : List.of("/.well-known/openid-configuration", "/jwks")) {
      URI.create(provider.issuer() + path).toURL().openStream().close();
    }
    Path password = Files.writeString(folder.resolve("password"), "\uFEFFreader-secret\r\n");
    set(TcpGate.State.CLOSED);
    String ldap = "--escrowmq.security.ldap.";
    String oidc = "--escrowmq.security.oidc.";
    server =
        ServerProcess.startQuickly(
            ServerProcess.jar(),
            folder.resolve("data"),
            List.of(
                "--escrowmq.security.enabled=true",
                "--escrowmq.security.admin-user=admin",
                "--escrowmq.security.admin-secret=admin-secret",
                "--escrowmq.transactions.four-eyes=true",
                ldap + "url=ldap://localhost:" + directory.gate().port(),
                ldap + "start-tls=true",
                ldap + "tls-authority=" + authority.pem(),
                ldap + "bind-dn=" + LdapServer.READER,
                ldap + "bind-password-file=" + password,
                ldap + "user-base=" + LdapServer.BASE,
                ldap + "roles.look=cn=other,dc=bank,dc=example; " + VIEWERS,
                ldap + "roles.settle=cn=mq settlers, ou=groups, dc=bank, dc=example",
                ldap + "same-names-as-oidc=true",
                ldap + "recheck-interval=0s",
                oidc + "issuer=" + provider.issuer(),
                oidc + "client-id=" + OpenIdServer.CLIENT,
                oidc + "name-claim=preferred_username",
                oidc + "groups-claim=" + OpenIdServer.GROUPS_CLAIM,
                oidc + "roles.look=viewer",
                oidc + "roles.operate=operator",
                oidc + "roles.settle=settler",
                oidc + "recheck-interval=0s"));
    admin = basic("admin", "admin-secret");
    admin.send(201, "POST", "/topics", "{'name':'orders','queues':1}");
    assertThat(bearer(provider.token("ann", "viewer")).get(503, "/topics"))
        .contains("LOGIN_PROVIDER_DOWN", "OpenID provider");
    set(TcpGate.State.OPEN);
  }

  @AfterEach
  void open() {
    set(TcpGate.State.OPEN);
  }

  @AfterAll
  static void stop() throws Exception {
    server.close();
    provider.close();
    directory.close();
  }

  @Test
  void everySpellingOfAnAccountHasOneName() throws Exception {
    directory.addPerson("Ann", SETTLERS);
    for (String typed : List.of("ann", " ANN ", "BANK\\ann", "Ann.Smith@bank.example", "sso/ann")) {
      assertThat(basic(typed, password("Ann")).get(200, "/session"))
          .contains("\"user\":\"sso/ann\"", "\"roles\":[\"LOOK\",\"SETTLE\"]");
    }
    assertThat(basic("ann", password("Ann")).send(403, "POST", "/topics", "{'name':'t'}"))
        .contains("sso/ann", "OPERATE");
    admin.send(400, "POST", "/session/oidc/start", "{'redirectUri':'console'}");
  }

  @Test
  void entriesLimitDirectoryUsersAndGroups() throws Exception {
    directory.addPerson("kim", VIEWERS, "CN=Help Desk,DC=bank");
    RestUser kim = RestUser.session(server.http(), "kim", password("kim"));
    String change =
        "{'subject':'SUBJECT','entries':[{'resource':'Topic:*','actions':['All'],'decision':'DENY'}]}";
    kim.get(200, "/messages?topic=orders");
    admin.send(
        200,
        "POST",
        "/permissions/add",
        change.replace("SUBJECT", "sso-group/cn=help desk, dc=Bank"));
    admin.send(200, "POST", "/permissions/add", change.replace("SUBJECT", "sso-group//it/Interns"));
    kim.get(403, "/messages?topic=orders");
    bearer(provider.token("lee", "viewer", "/it/Interns")).get(403, "/messages?topic=orders");

    admin.send(
        200,
        "POST",
        "/permissions/add",
        "{'subject':'sso/Kim','entries':[{'resource':'Topic:orders','actions':['Get']}]}");
    kim.get(200, "/messages?topic=orders");
  }

  @Test
  void anOutageOfTheDirectoryIsAFinding() throws Exception {
    directory.addPerson("max", VIEWERS);
    set(TcpGate.State.CLOSED);
    basic("max", password("max")).get(503, "/session");
    assertThat(admin.get(200, "/overview")).contains("Log-ins at the LDAP directory fail");
    set(TcpGate.State.OPEN);
    assertThat(basic("max", password("max")).get(200, "/overview"))
        .doesNotContain("LDAP directory");
  }

  @Test
  void wrongAndEmptyPasswordsAreRefused() throws Exception {
    directory.addPerson("bea", VIEWERS);
    basic("bea", "").get(401, "/topics");
    basic("bea", "\0").get(401, "/topics");
    basic("be*", password("bea")).get(401, "/topics");
    basic("nobody", "secret").get(401, "/topics");
    assertThat(directory.binds()).noneMatch(name -> name.contains("bea"));
    basic("bea", "wrong").get(401, "/topics");
    assertThat(directory.binds()).anyMatch(name -> name.contains("bea"));
    basic("bea", password("bea")).get(200, "/topics");
  }

  @Test
  void aLocalUserIsNeverCheckedAtTheDirectory() throws Exception {
    directory.addPerson("admin", VIEWERS);
    basic("admin", password("admin")).get(401, "/session");
    assertThat(directory.binds()).noneMatch(name -> name.contains("admin"));
    assertThat(basic("sso/admin", password("admin")).get(200, "/session"))
        .contains("\"user\":\"sso/admin\"", "\"roles\":[\"LOOK\"]");
    assertThat(bearer(provider.token("admin", "viewer")).get(200, "/session"))
        .contains("\"user\":\"sso/admin\"", "\"roles\":[\"LOOK\"]");
  }

  @Test
  void aSessionFollowsTheGroupsAndThePassword() throws Exception {
    directory.addPerson("cem", VIEWERS, SETTLERS);
    RestUser session = RestUser.session(server.http(), "cem", password("cem"));
    assertThat(session.get(200, "/session")).contains("SETTLE");
    directory.set("cem", "memberOf", VIEWERS, "CN=MQ Settlers,OU=Other,DC=bank,DC=example");
    assertThat(session.get(200, "/session")).doesNotContain("SETTLE");
    directory.set("cem", "userPassword", "another");
    assertThat(session.get(401, "/session")).contains("SESSION_ENDED", "no longer accepts");
    assertThat(session.get(401, "/topics")).contains("SESSION_ENDED", "no longer accepts");
    directory.set("cem", "memberOf");
    assertThat(basic("cem", "another").get(403, "/topics")).contains("NO_ROLE", "memberOf");
  }

  @Test
  void invalidTokensAreRefusedWithTheCause() throws Exception {
    Map<String, Object> ann = OpenIdServer.claims("ann", "viewer");
    long past = Instant.now().minusSeconds(120).getEpochSecond();
    Map<Map<String, Object>, String> causes =
        Map.of(
            Map.of("iat", past - 60, "nbf", past - 60, "exp", past), "expired at",
            Map.of("nbf", past + 1800), "is not valid before",
            Map.of("aud", "account"), "has the audience [account], not mq.bank",
            Map.of("iss", provider.issuer() + "-test"), "has the issuer",
            Map.of("typ", "ID"), "is not an access token");
    for (var cause : causes.entrySet()) {
      assertThat(bearer(provider.token(ann, cause.getKey())).get(401, "/topics"))
          .contains("INVALID_TOKEN", cause.getValue());
    }
    String ofAnotherRealm = provider.token(ann, Map.of(), "other");
    for (String token : List.of("opaque", ofAnotherRealm, ofAnotherRealm, ofAnotherRealm)) {
      assertThat(bearer(token).get(401, "/topics")).contains("known key");
    }
    assertThat(bearer(provider.token("ann", "cook")).get(403, "/topics"))
        .contains("NO_ROLE", OpenIdServer.GROUPS_CLAIM + " lists cook");
    assertThat(bearer(provider.token("ann\n", "viewer")).get(200, "/session"))
        .contains("sso/ann\"");
    assertThat(bearer(provider.token("a\u200bnn", "viewer")).get(403, "/topics"))
        .contains("NO_OPERATOR_NAME");
  }

  @Test
  void theAuditLogAndTheFourEyesRuleKnowThePerson() throws Exception {
    bearer(provider.token("Dora", "operator")).send(201, "POST", "/topics", "{'name':'audited'}");
    assertThat(admin.get(200, "/audit?action=topic.create")).contains("\"sso/dora\"");

    directory.addPerson("dora", SETTLERS);
    directory.addPerson("emil", SETTLERS);
    admin.send(201, "PUT", "/users/dora", "{'secret':'dora-secret','roles':['SETTLE']}");
    admin.send(201, "PUT", "/users/app", "{'secret':'app-secret'}");
    admin.send(
        200,
        "PUT",
        "/users/app/rights",
        "{'entries':[{'resource':'Group:g','actions':['Pub'],'decision':'ALLOW'}]}");
    RestUser app = basic("app", "app-secret");
    String id =
        RestUser.field(app.send(201, "POST", "/transactions", "{'group':'g','key':'k'}"), "id");
    String decision = "/transactions/" + id + "/decision";
    String rollback = "{'decision':'rollback','reason':'ticket 7'}";
    bearer(provider.token("DORA", "settler")).send(202, "POST", decision, rollback);
    for (RestUser same :
        List.of(
            basic("Dora.Smith@bank.example", password("dora")),
            bearer(provider.token("dora@bank.example", "settler")),
            basic("dora", "dora-secret"))) {
      assertThat(same.send(409, "POST", decision, rollback)).contains("SECOND_OPERATOR_NEEDED");
    }
    basic("emil", password("emil")).send(200, "POST", decision, rollback);
    assertThat(admin.get(200, "/transactions/" + id)).contains("sso/dora", "sso/emil");
  }

  @Test
  void anOutageStopsOnlyWhatNeedsTheProvider() throws Exception {
    directory.addPerson("finn", VIEWERS);
    RestUser token = bearer(provider.token("finn", "viewer"));
    token.get(200, "/topics");
    set(TcpGate.State.CLOSED);
    assertThat(basic("finn", password("finn")).get(503, "/topics")).contains("LDAP directory");
    token.get(200, "/topics");
    assertThat(admin.get(200, "/actuator/prometheus"))
        .containsPattern("escrowmq_rest_ldap_failures_total [1-9]");
    assertThat(server.health()).contains("UP");
    set(TcpGate.State.OPEN);
    basic("finn", password("finn")).get(200, "/topics");
  }

  @Test
  void aCodeIsAcceptedOnceAndOnlyFromTheClientThatStarted() throws Exception {
    provider.setAccount("gil", "viewer");
    RestUser starter = new RestUser(server.http());
    String finish = signInAtProvider(starter);

    RestUser other = new RestUser(server.http());
    other.send(200, "POST", "/session/oidc/start", "{" + redirect() + "}");
    assertThat(other.send(401, "POST", "/session/oidc/finish", finish)).contains("LOGIN_FAILED");
    assertThat(starter.send(200, "POST", "/session/oidc/finish", finish)).contains("sso/gil");
    starter.send(401, "POST", "/session/oidc/finish", finish);

    set(TcpGate.State.CLOSED);
    starter.get(200, "/topics");
    set(TcpGate.State.OPEN);
    provider.disableAccount();
    assertThat(starter.get(401, "/topics")).contains("SESSION_ENDED", "provider has ended");
  }

  @Test
  void aRefreshNamesTheScopesUnlessTheProviderRefusesThem() throws Exception {
    RestUser session = openIdSession("operator");

    provider.setAccount("gil", "viewer");
    provider.failRequests(
        request -> request.getScope() == null ? OAuth2Error.INVALID_REQUEST : null);
    assertThat(session.get(200, "/session")).doesNotContain("OPERATE");

    provider.setAccount("gil", "settler");
    provider.failRequests(request -> request.getScope() == null ? null : OAuth2Error.INVALID_SCOPE);
    assertThat(session.get(200, "/session")).contains("SETTLE");
  }

  @ParameterizedTest
  @CsvSource({
    "400, invalid_request, 401",
    "400, invalid_scope, 401",
    "400, interaction_required, 401",
    "401, invalid_client, 401",
    "400, , 401",
    "404, , 401",
    "400, temporarily_unavailable, 200",
    "429, , 200",
    "502, , 200"
  })
  void onlyAnOutageKeepsASession(int providerStatus, String code, int status) throws Exception {
    RestUser session = openIdSession("viewer");

    provider.failRequests(request -> new ErrorObject(code, null, providerStatus));
    session.get(status, "/session");

    provider.setAccount("gil", "viewer");
    session.get(status, "/session");
  }

  @Test
  void theDirectoryIsSearchedForTheTypedName() throws Exception {
    directory.addPerson("İlker", VIEWERS);

    RestUser.session(server.http(), "BANK\\\\İlker", password("İlker")).get(200, "/topics");

    assertThat(directory.filters()).last().asString().contains("sAMAccountName=\\c4\\b0lker");
  }

  private static RestUser openIdSession(String role) throws Exception {
    provider.setAccount("gil", role);
    RestUser session = new RestUser(server.http());
    session.send(200, "POST", "/session/oidc/finish", signInAtProvider(session));
    return session;
  }

  /** Starts a login, and returns the body of the request that finishes it. */
  private static String signInAtProvider(RestUser starter) throws Exception {
    String url =
        RestUser.field(
            starter.send(200, "POST", "/session/oidc/start", "{" + redirect() + "}"), "url");
    assertThat(url).contains("code_challenge_method=S256", "nonce=");
    URI back;
    try (HttpClient browser = HttpClient.newHttpClient()) {
      back = RestUser.signIn(browser, url);
    }
    return "{" + redirect() + ",'" + back.getQuery().replace("=", "':'").replace("&", "','") + "'}";
  }

  private static String redirect() {
    return "'redirectUri':'" + server.http() + "/console/'";
  }

  @Test
  void peopleLogInInABrowser() throws Exception {
    directory.addPerson("hal", VIEWERS);
    try (Browser browser = Browser.start()) {
      browser.at(server.http() + "/console/");
      browser.open("topics/orders");
      provider.setAccount("Ida", "operator");
      signIn(browser);
      browser.sees("sso/ida", "0 messages");
      assertThat(browser.page()).isEqualTo("topics/orders");

      provider.setAccount("Ida", "cook");
      browser.open("groups");
      browser.sees("This session has ended", "sso/ida is in no group that has a role");
      signIn(browser);
      browser.sees("Ask for membership");

      invalidTokensAreExplained(browser);

      logIn(browser, "hal", "wrong");
      browser.sees("Wrong user name or password");
      logIn(browser, "BANK\\Hal", password("hal"));
      browser.sees("sso/hal");
      browser.click("Log out");

      set(TcpGate.State.CLOSED);
      browser.click("single sign-on");
      browser.sees("the OpenID provider is down");
      assertThat(browser.unreadable()).isEmpty();
      logIn(browser, "hal", password("hal"));
      browser.sees("the LDAP directory is down");
      logIn(browser, "admin", "admin-secret");
      browser.sees("Log out");
    }
  }

  private static void invalidTokensAreExplained(Browser browser) {
    provider.setAccount("Ida", "operator");
    provider.setAudience("payroll");
    signIn(browser);
    browser.sees("The token has the audience [payroll], not mq.bank", "audience mapper");

    provider.setAccount("Ida", "operator");
    signIn(browser);
    browser.sees("sso/ida", "Log out");
    provider.expireTokens();
    browser.open("topics");
    browser.sees("This session has ended", "The token expired at");
    signIn(browser);
    browser.sees("The token is not valid", "compare the clocks");
  }

  private static void signIn(Browser browser) {
    browser.click("single sign-on");
    browser.sees("Staff sign-in");
    browser.enter("username", "ida");
  }

  private static void logIn(Browser browser, String name, String secret) {
    browser.write("user", name);
    browser.write("secret", secret);
    browser.click(By.name("log-in"));
  }

  private static void set(TcpGate.State state) {
    directory.gate().set(state);
    provider.gate().set(state);
  }

  private static RestUser basic(String name, String secret) {
    return RestUser.basic(server.http(), name, secret);
  }

  private static RestUser bearer(String token) {
    return RestUser.bearer(server.http(), token);
  }
}
