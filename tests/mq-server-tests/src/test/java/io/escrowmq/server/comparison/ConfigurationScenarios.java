package io.escrowmq.server.comparison;

import java.net.http.HttpResponse;
import java.util.List;
import java.util.Random;

/** Operations on users, permissions, quotas, rules, topics and groups. */
record ConfigurationScenarios(ComparedSite site, Random random, int size) {

  void users() {
    site.rest("POST users/ann {'secret':'ann-secret','roles':['LOOK']}");
    site.rest("POST users/ann {'secret':'other-secret'}").refused();
    site.rest("PUT users/app {'secret':'app-secret'}");
    site.rest("GET users/ann");
    site.mq("user list");
    String entries = "'entries':[{'resource':'Group:own','actions':['Pub'],'decision':'ALLOW'}]}";
    site.rest("PUT users/app/rights {" + entries);
    site.rest("GET users/app/rights");
    site.rest("PUT permissions {'subject':'ann'," + entries);
    for (int i = 0; i < size; i++) {
      boolean granted = i % 2 == 1;
      site.rest(
          "POST permissions/" + (granted ? "add" : "remove") + " {'subject':'app'," + entries);
      RecordedResult opened =
          site.as("app").rest("POST transactions {'group':'own','key':'own-" + i + "'}");
      if (granted) {
        site.as("app")
            .rest("POST transactions/" + opened.text("/id") + "/rollback {'group':'own'}");
      } else {
        opened.refused();
      }
      site.as("ann").rest("GET topics?search=none");
    }
    site.rest("GET permissions?subject=app");
    site.as("app").rest("GET audit").refused();
    site.as("app").rest("GET audit/export").refused();
    site.as("ann").rest("POST topics {'name':'forbidden'}").refused();
    site.rest("DELETE users/ann");
    site.as("ann").rest("GET topics").refused();
    site.rest("GET users");
    site.pages("audit?action=user.", "entries", 2);
  }

  void limits() {
    site.rest("PUT quotas/defaults/topics {'messagesIn':100000}");
    site.rest("PUT quotas/topics/limited {'bytesIn':" + (100_000 + random.nextInt(1000)) + "}");
    site.rest("GET quotas");
    site.rest("GET quotas/usage?search=limited");
    site.rest("DELETE quotas/topics/limited");
    site.rest("DELETE quotas/defaults/topics");
    site.rest("PUT transactions/rules/groups/ruled {'first':'" + (1 + random.nextInt(50)) + "s'}");
    site.rest("GET transactions/rules");
    site.rest("GET transactions/rules/effective?group=ruled&topic=any");
    site.rest("DELETE transactions/rules/groups/ruled");
    site.pages("audit?action=quota.", "entries", 3);
  }

  void topicsAndGroups() {
    site.rest("POST topics {'name':'set-a','queues':2}");
    site.rest("POST topics {'name':'set-a','queues':2}").refused();
    site.mq("topic create set-b --queues 1 --json");
    site.rest("PUT topics/set-a {'retention':{'maxAge':'400d'}}");
    site.rest("POST groups {'name':'set-g'}");
    site.rest("PUT groups/set-g {'maxRetries':" + random.nextInt(10) + "}");
    site.rest("PUT groups/set-g/paused {'paused':true}");
    site.rest("GET groups/set-g");
    site.rest("PUT groups/set-g/paused {'paused':false}");
    site.rest("PUT configuration {'yaml':'topics:\\n  set-c:\\n    queues: 3\\n'}");
    site.rest("POST configuration/comparisons {'yaml':'groups:\\n  set-h: {}\\n'}")
        .without("unlisted");
    site.rest("GET configuration");
    site.rest("GET configuration/differences");
    site.rest("POST configuration/resolutions {}").refused().without("hint");
    for (int i = 0; i < size; i++) {
      site.http("POST messages?topic=set-b&orderingKey=" + i + " body");
    }
    site.pages("topics?search=set-", "topics", 2);
    site.pages("topics?search=set-&sort=messages", "topics", 1);
    site.rest("GET topic-usage").select(it -> it.at("/topics/set-b"));
    site.rest("DELETE topics/set-b?preview=true");
    site.rest("DELETE topics/set-b?expected=" + (size - 1)).refused();
    site.rest("DELETE topics/set-b?expected=" + size);
    site.rest("GET topics/set-b").refused();
    site.rest("DELETE groups/set-g");
    site.pages("audit?subject=set-", "entries", 3);
    site.rest("GET audit/export?subject=set-")
        .select(it -> TransactionScenarios.columns(it, 1, 2, 3, 4));
  }

  void sessions() {
    String server = site.base("REST");
    String login = "POST session {'user':'admin','secret':'admin-secret'}";
    HttpResponse<String> opened = site.send(server, login, "Accept", "application/json");
    String csrf =
        site.record(new RecordedResult("REST " + login, opened.statusCode(), opened.body()))
            .text("/csrf");
    String cookie = opened.headers().firstValue("Set-Cookie").orElseThrow().replaceFirst(";.*", "");
    for (String request :
        List.of(
            "GET session",
            "POST groups {'name':'by-browser'}",
            "GET groups/by-browser",
            "DELETE session")) {
      HttpResponse<String> response =
          site.send(server, request, "Cookie", cookie, "X-CSRF-Token", csrf);
      site.record(new RecordedResult("REST " + request, response.statusCode(), response.body()));
    }
    site.await("GET audit?action=login.session", it -> !it.path("entries").isEmpty());
    site.rest("GET session/methods");
    site.rest("POST session/oidc/start {}").refused();
    site.rest("POST session/oidc/finish {}").refused();
  }
}
