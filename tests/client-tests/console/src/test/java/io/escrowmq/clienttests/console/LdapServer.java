package io.escrowmq.clienttests.console;

import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import com.unboundid.ldap.listener.interceptor.InMemoryInterceptedSearchResult;
import com.unboundid.ldap.listener.interceptor.InMemoryInterceptedSimpleBindRequest;
import com.unboundid.ldap.listener.interceptor.InMemoryOperationInterceptor;
import com.unboundid.ldap.sdk.Control;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.Modification;
import com.unboundid.ldap.sdk.ModificationType;
import com.unboundid.ldap.sdk.OperationType;
import com.unboundid.ldap.sdk.SearchResultReference;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * UnboundID's LDAP server, set up to behave like Active Directory: {@code sAMAccountName}, {@code
 * memberOf}, commas in names, no anonymous searches, and a referral in searches at the root.
 */
final class LdapServer implements AutoCloseable {

  static final String BASE = "dc=bank,dc=example";
  static final String READER = "cn=reader," + BASE;
  static final String VIEWERS = "CN=MQ Viewers,OU=Groups,DC=bank,DC=example";
  static final String SETTLERS = "CN=MQ Settlers,OU=Groups,DC=bank,DC=example";

  private final InMemoryDirectoryServer server;
  private final TcpGate gate;
  private final List<String> binds = new CopyOnWriteArrayList<>();
  private final List<String> filters = new CopyOnWriteArrayList<>();

  /** Serves {@code ldaps://}, or else {@code ldap://} with StartTLS. */
  LdapServer(PrivateAuthority authority, boolean ldaps) throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    InMemoryDirectoryServerConfig config = new InMemoryDirectoryServerConfig(BASE);
    config.setSchema(null);
    config.addAdditionalBindCredentials(READER, "reader-secret");
    config.setAuthenticationRequiredOperationTypes(OperationType.SEARCH);
    config.setListenerConfigs(
        ldaps
            ? InMemoryListenerConfig.createLDAPSConfig(
                "ldaps", loopback, 0, authority.tls().getServerSocketFactory(), null)
            : InMemoryListenerConfig.createLDAPConfig(
                "ldap", loopback, 0, authority.tls().getSocketFactory()));
    config.addInMemoryOperationInterceptor(new Habits());
    server = new InMemoryDirectoryServer(config);
    server.add("dn: " + BASE, "objectClass: domain", "dc: bank");
    server.add("dn: ou=Groups," + BASE, "objectClass: organizationalUnit", "ou: Groups");
    server.startListening();
    gate = new TcpGate(server.getListenPort());
  }

  TcpGate gate() {
    return gate;
  }

  /** Returns the names of all attempted binds. */
  List<String> binds() {
    return List.copyOf(binds);
  }

  /** Returns the filters of all searches at the root. */
  List<String> filters() {
    return List.copyOf(filters);
  }

  static String dn(String account) {
    return "cn=Smith\\, " + account + " (ops)," + BASE;
  }

  /** Adds a person whose password is {@code ACCOUNT-pässword}. */
  void addPerson(String account, String... groups) throws Exception {
    server.add(
        "dn: " + dn(account),
        "objectClass: user",
        "sAMAccountName: " + account,
        "userPrincipalName: " + account + ".smith@bank.example");
    set(account, "userPassword", password(account));
    set(account, "memberOf", groups);
  }

  static String password(String account) {
    return account + "-pässword";
  }

  void set(String account, String attribute, String... values) throws LDAPException {
    server.modify(dn(account), new Modification(ModificationType.REPLACE, attribute, values));
  }

  /** Adds a group that lists its member, as in a directory without {@code memberOf}. */
  void addGroup(String dn, String account) throws Exception {
    server.add("dn: " + dn, "objectClass: groupOfNames", "member: " + dn(account));
  }

  @Override
  public void close() throws IOException {
    gate.close();
    server.close();
  }

  private final class Habits extends InMemoryOperationInterceptor {

    @Override
    public void processSimpleBindRequest(InMemoryInterceptedSimpleBindRequest request) {
      binds.add(request.getRequest().getBindDN());
    }

    @Override
    public void processSearchResult(InMemoryInterceptedSearchResult result) {
      if (result.getRequest().getBaseDN().equalsIgnoreCase(BASE)) {
        filters.add(result.getRequest().getFilter().toString());
        String[] urls = {"ldap://localhost:" + gate.port() + "/DC=DomainDnsZones," + BASE};
        try {
          result.sendSearchReference(new SearchResultReference(urls, new Control[0]));
        } catch (LDAPException e) {
          throw new IllegalStateException(e);
        }
      }
    }
  }
}
