package io.escrowmq.server.login;

import io.escrowmq.server.settings.LdapSettings;
import io.escrowmq.server.settings.TrustedAuthorities;
import io.escrowmq.spi.protocol.security.Principal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.directory.SearchControls;
import javax.naming.ldap.LdapName;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.IncorrectResultSizeDataAccessException;
import org.springframework.ldap.AuthenticationException;
import org.springframework.ldap.NameNotFoundException;
import org.springframework.ldap.NamingException;
import org.springframework.ldap.core.AuthenticationSource;
import org.springframework.ldap.core.ContextMapper;
import org.springframework.ldap.core.DirContextOperations;
import org.springframework.ldap.core.LdapTemplate;
import org.springframework.ldap.core.support.DefaultTlsDirContextAuthenticationStrategy;
import org.springframework.ldap.core.support.LdapContextSource;
import org.springframework.ldap.support.LdapEncoder;
import org.springframework.ldap.support.LdapUtils;
import org.springframework.security.authentication.BadCredentialsException;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.security.ldap.authentication.BindAuthenticator;
import org.springframework.security.ldap.search.FilterBasedLdapUserSearch;

/**
 * Checks a password against one server of the LDAP directory: finds the person's entry, binds as
 * that entry, and reads the entry's name and groups. Every operation has its own connection.
 * Thread-safe.
 */
final class LdapDirectory {

  private static final String DEFAULT_USER_FILTER =
      "(|(uid={0})(sAMAccountName={0})(userPrincipalName={0}))";
  private static final String DEFAULT_GROUP_FILTER =
      "(|(member={0})(uniqueMember={0})(memberUid={1}))";
  private static final String ACCOUNT_NAME = "sAMAccountName";
  private static final String UID = "uid";
  private static final String MEMBER_OF = "memberOf";
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([01])}");

  private final LdapSettings settings;
  private final ProviderMonitor monitor;
  private final RoleMapper roles;
  private final LdapSocketFactory sockets;
  private final BindAuthenticator authenticator;
  private final LdapTemplate searches;
  private final List<String> nameAttributes;

  LdapDirectory(LdapSettings settings, String url, ProviderMonitor monitor) {
    this.settings = settings;
    this.monitor = monitor;
    this.roles = new RoleMapper(LdapSettings.PREFIX, settings.roles(), LdapDirectory::comparable);
    this.sockets =
        new LdapSocketFactory(
            TrustedAuthorities.read(LdapSettings.PREFIX, settings.tlsAuthority())
                .getSocketFactory(),
            (int) settings.timeout().toMillis());
    String nameAttribute = or(settings.nameAttribute(), "");
    this.nameAttributes =
        nameAttribute.isEmpty() ? List.of(ACCOUNT_NAME, UID) : List.of(nameAttribute);
    LdapContextSource connections = connections(settings, url, sockets);
    FilterBasedLdapUserSearch people =
        new FilterBasedLdapUserSearch(
            or(settings.userBase(), ""),
            or(settings.userFilter(), DEFAULT_USER_FILTER),
            connections);
    // OpenLDAP returns memberOf only if the search names it.
    String[] attributes = {nameAttributes.getFirst(), UID, MEMBER_OF};
    people.setReturningAttributes(attributes);
    this.authenticator = new BindAuthenticator(connections);
    authenticator.setUserSearch(people);
    authenticator.setUserAttributes(attributes);
    this.searches = new LdapTemplate(connections);
    // Active Directory adds referrals to a search at the root of a domain. They are not followed,
    // and must not fail the search.
    searches.setIgnorePartialResultException(true);
  }

  private static LdapContextSource connections(
      LdapSettings settings, String url, LdapSocketFactory sockets) {
    String timeoutMs = Long.toString(settings.timeout().toMillis());
    Map<String, Object> environment = new HashMap<>();
    environment.put("com.sun.jndi.ldap.connect.timeout", timeoutMs);
    environment.put("com.sun.jndi.ldap.read.timeout", timeoutMs);
    if (url.startsWith("ldaps:")) {
      environment.put("java.naming.ldap.factory.socket", LdapSocketFactory.class.getName());
    }
    LdapContextSource connections = new LdapContextSource();
    connections.setUrl(url);
    connections.setBaseEnvironmentProperties(environment);
    // Set an authentication source even without a bind DN. Otherwise, anonymous searches would skip
    // StartTLS.
    connections.setAuthenticationSource(
        new SearchAccount(or(settings.bindDn(), ""), settings.readBindPassword()));
    if (settings.startTls()) {
      var startTls = new DefaultTlsDirContextAuthenticationStrategy();
      startTls.setSslSocketFactory(sockets);
      connections.setAuthenticationStrategy(startTls);
    }
    connections.afterPropertiesSet();
    return connections;
  }

  /**
   * Returns the person's principal, or empty if the name or the password is wrong.
   *
   * @throws io.escrowmq.server.rest.ApiException if the person has no role, or a setting is wrong
   * @throws NamingException if this server fails
   */
  Optional<Principal> authenticate(String name, String password) {
    try {
      Optional<Principal> person = sockets.call(() -> bind(name, password).map(this::principal));
      monitor.succeeded();
      return person;
    } catch (AuthenticationException e) {
      throw monitor.failed("The directory refuses bind-dn or its password", e);
    } catch (NameNotFoundException e) {
      throw monitor.failed("The directory has no entry user-base or group-base", e);
    } catch (IncorrectResultSizeDataAccessException e) {
      throw monitor.failed("user-filter finds several entries for one name", e);
    }
  }

  private Optional<DirContextOperations> bind(String name, String password) {
    try {
      return Optional.of(
          authenticator.authenticate(
              UsernamePasswordAuthenticationToken.unauthenticated(name, password)));
    } catch (BadCredentialsException | UsernameNotFoundException _) {
      return Optional.empty();
    }
  }

  /**
   * Returns the principal for a directory entry. The user name is taken from the entry and not from
   * the login, because a directory accepts many spellings of one name.
   */
  private Principal principal(DirContextOperations entry) {
    String account =
        nameAttributes.stream()
            .flatMap(attribute -> values(entry, attribute).stream().sorted())
            .findFirst()
            .orElseThrow(
                () -> roles.unusableName("is missing: the entry has no text in " + nameAttributes));
    String base = or(settings.groupBase(), "");
    return base.isEmpty()
        ? roles.principal(account, values(entry, MEMBER_OF), "the attribute memberOf")
        : roles.principal(
            account, groups(base, entry.getNameInNamespace(), account), "the search in group-base");
  }

  private List<String> groups(String base, String dn, String account) {
    String filter =
        PLACEHOLDER
            .matcher(or(settings.groupFilter(), DEFAULT_GROUP_FILTER))
            .replaceAll(found ->
                Matcher.quoteReplacement(
                    LdapEncoder.filterEncode(found.group(1).equals("0") ? dn : account)));
    ContextMapper<String> names = group -> ((DirContextOperations) group).getNameInNamespace();
    return searches.search(
        LdapUtils.newLdapName(base), filter, SearchControls.SUBTREE_SCOPE, new String[0], names);
  }

  private static List<String> values(DirContextOperations entry, String attribute) {
    Object[] values = entry.getObjectAttributes(attribute);
    return values == null
        ? List.of()
        : Arrays.stream(values).filter(String.class::isInstance).map(String.class::cast).toList();
  }

  /**
   * Parses a group's distinguished name, so that comparisons ignore case and the spaces around
   * separators.
   */
  private static Object comparable(String group) {
    try {
      return new LdapName(group);
    } catch (InvalidNameException _) {
      return group; // matches no configured group, because those are all valid DNs
    }
  }

  private static String or(@Nullable String setting, String ifUnset) {
    return setting == null || setting.isEmpty() ? ifUnset : setting;
  }

  /**
   * The account that searches the directory. The DN and the password are empty for anonymous
   * searches.
   */
  private static final class SearchAccount implements AuthenticationSource {

    private final String dn;
    private final String password;

    SearchAccount(String dn, String password) {
      this.dn = dn;
      this.password = password;
    }

    @Override
    public String getPrincipal() {
      return dn;
    }

    @Override
    public String getCredentials() {
      return password;
    }
  }
}
