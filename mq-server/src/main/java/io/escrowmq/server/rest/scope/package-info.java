/**
 * Gives controllers the configuration that a request concerns: the catalog, or that of one named
 * broker. Start at {@link ConfigurationScope}.
 */
@NullMarked
package io.escrowmq.server.rest.scope;

import org.jspecify.annotations.NullMarked;
