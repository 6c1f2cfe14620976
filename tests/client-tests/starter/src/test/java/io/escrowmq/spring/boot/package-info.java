/** Tests the starter's own classes without a server. */
package io.escrowmq.spring.boot;
