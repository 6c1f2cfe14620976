/**
 * Gives controllers the configuration that a request concerns: the catalog, or that of one named
 * broker. Start at {@link ConfigurationScope}.
 *
 * <p>A route for an object of the catalog has {@code @AnsweredBy(CATALOG)}, and passes a {@code
 * ConfigurationEdit} to its scope. {@code CheckedCatalogAdmin} has the permissions.
 */
@NullMarked
package io.escrowmq.server.rest.scope;

import org.jspecify.annotations.NullMarked;
