package io.escrowmq.spring.boot;

import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.StreamsCustomizer;
import io.escrowmq.sql.CompiledScript;
import io.escrowmq.sql.Sql;
import io.escrowmq.sql.SqlFunction;
import io.escrowmq.streams.Topology;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.io.Resource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.support.ResourcePatternUtils;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.StringUtils;

/**
 * Turns each resource {@code escrowmq/NAME.sql} into a topology bean, if {@code escrowmq-sql} is
 * present.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(Sql.class)
@Import(SqlScriptsConfiguration.ScriptRegistrar.class)
class SqlScriptsConfiguration {
  private static final Logger log = LoggerFactory.getLogger(SqlScriptsConfiguration.class);

  /** Applies a script's SET statements before the application's own customizers. */
  @Bean
  @Order(Ordered.HIGHEST_PRECEDENCE)
  StreamsCustomizer escrowSqlSettings(ObjectProvider<CompiledScript> scripts) {
    return (topology, settings) ->
        scripts.stream()
            .filter(it -> it.topology().equals(Optional.of(topology)))
            .forEach(it -> it.configure(settings));
  }

  /** Registers a compiled script and its topology for each resource. */
  record ScriptRegistrar(ResourceLoader resources, BeanFactory beans)
      implements ImportBeanDefinitionRegistrar {
    @Override
    public void registerBeanDefinitions(
        AnnotationMetadata importer, BeanDefinitionRegistry registry) {
      for (Resource file : files()) {
        String name = StringUtils.stripFilenameExtension(String.valueOf(file.getFilename()));
        String script = "escrowSqlScript." + name;
        if (registry.containsBeanDefinition(script)) {
          throw new SetupException(
              "Two SQL scripts have the name " + name, "Rename or remove " + file + ".");
        }
        registry.registerBeanDefinition(
            script, new RootBeanDefinition(CompiledScript.class, () -> compile(name, file)));
        RootBeanDefinition topology =
            new RootBeanDefinition(
                Topology.class,
                () -> beans.getBean(script, CompiledScript.class).applicationTopology());
        // The script's topology is a fallback bean, so that injecting the application's own
        // Topology bean stays unambiguous.
        topology.setFallback(true);
        registry.registerBeanDefinition("escrowSqlTopology." + name, topology);
      }
    }

    private Resource[] files() {
      try {
        return ResourcePatternUtils.getResourcePatternResolver(resources)
            .getResources("classpath*:escrowmq/*.sql");
      } catch (IOException e) {
        throw new UncheckedIOException("the SQL scripts in escrowmq/ cannot be listed", e);
      }
    }

    private CompiledScript compile(String name, Resource file) {
      try {
        CompiledScript script =
            Sql.compile(
                name,
                Sql.scriptText(file.getContentAsByteArray()),
                beans.getBeanProvider(SqlFunction.class).stream().toList());
        script.warnings().forEach(it -> log.warn("escrowmq/{}.sql, {}", name, it));
        return script;
      } catch (IOException | IllegalArgumentException e) {
        SetupException failure =
            new SetupException(
                "The script escrowmq/" + name + ".sql cannot run: " + e.getMessage(),
                "Correct the script; see docs/reference/sql-reference.md.");
        failure.initCause(e);
        throw failure;
      }
    }
  }
}
