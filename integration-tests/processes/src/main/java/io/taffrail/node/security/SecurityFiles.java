// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.taffrail.cli.node.DevCertificateAuthority;
import io.taffrail.client.Credentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Date;
import java.util.List;

/** CA and issuer of tokens, with the certificates of the nodes and of an administrator. */
public record SecurityFiles(
        Path folder,
        DevCertificateAuthority authority,
        Credentials node,
        Credentials administrator,
        ECKey signing) {
    private static final String ISSUER = "https://issuer.invalid";
    private static final String KEYS = "keys.json";

    public static SecurityFiles create(Path folder) throws IOException, JOSEException {
        DevCertificateAuthority authority = DevCertificateAuthority.create(folder);
        ECKey signing = new ECKeyGenerator(Curve.P_256).keyID("first").generate();
        Files.writeString(folder.resolve(KEYS), new JWKSet(signing).toString());
        return new SecurityFiles(
                folder,
                authority,
                authority.issueNode("node"),
                authority.issueClient("admin"),
                signing);
    }

    /** Returns the settings of a node that enforces TLS and permissions. */
    public List<String> settings() {
        return List.of(
                "tls.certificate=" + node.tlsCert().orElseThrow(),
                "tls.key=" + node.tlsKey().orElseThrow(),
                "tls.ca=" + node.tlsCa().orElseThrow(),
                "security.nodes=cert:node",
                "security.administrators=cert:admin",
                "jwt.issuer=" + ISSUER,
                "jwt.audience=taffrail",
                "jwt.keys=" + folder.resolve(KEYS));
    }

    public String token(String subject, Instant expiry) throws JOSEException {
        SignedJWT token =
                new SignedJWT(
                        new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(signing.getKeyID()).build(),
                        new JWTClaimsSet.Builder()
                                .issuer(ISSUER)
                                .audience("taffrail")
                                .subject(subject)
                                .expirationTime(Date.from(expiry))
                                .build());
        token.sign(new ECDSASigner(signing));
        return token.serialize();
    }
}
