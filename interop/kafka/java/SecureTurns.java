import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * SecureTurns PLAINTEXT SASL_SSL CA: for brokers that take turns over one directory. At each line of standard input it adds
 * a user with an ACL, a quota and tokens, and checks those of all turns, with clients that have lived since.
 * ANONYMOUS must be a super user.
 */
public final class SecureTurns {
    private static String secured, authority;

    private record User(String name, KafkaProducer<byte[], byte[]> byPassword, KafkaProducer<byte[], byte[]> byToken, DelegationToken revoked) {}

    private interface Attempt { void run() throws Exception; }

    public static void main(String[] args) {
        secured = args[1];
        authority = args[2];
        List<User> users = new ArrayList<>();
        try (BufferedReader turns = new BufferedReader(new InputStreamReader(System.in))) {
            while (turns.readLine() != null) {
                try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
                    users.add(add(admin, "secure-" + users.size()));
                }
                for (User user : users) check(user);
                System.out.println("kept " + users.size());
            }
        } catch (Exception e) {
            e.printStackTrace();
            System.out.println("failed: " + e);
        }
        Runtime.getRuntime().halt(0);
    }

    private static User add(Admin admin, String name) throws Exception {
        var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
        admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(name, scram, "secret"))).all().get();
        admin.createAcls(List.of(new AclBinding(new ResourcePattern(ResourceType.TOPIC, name, PatternType.LITERAL),
            new AccessControlEntry("User:" + name, "*", AclOperation.WRITE, AclPermissionType.ALLOW)))).all().get();
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(Map.of("user", name, "client-id", "greedy")),
            List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 100.0))))).all().get();
        settle(admin, name);
        try (Admin own = Admin.create(login(name, "secret", false))) {
            DelegationToken kept = own.createDelegationToken().delegationToken().get(), revoked = own.createDelegationToken().delegationToken().get();
            settle(admin, name + "-made");
            own.expireDelegationToken(revoked.hmac()).expiryTimestamp().get();
            settle(admin, name + "-shut");
            return new User(name, producer(login(name, "secret", false), name), producer(login(kept), name + "-token"), revoked);
        }
    }

    /** Makes a topic and waits for it: by then the broker has taken in the earlier changes too. */
    private static void settle(Admin admin, String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        while (!admin.listTopics().names().get().contains(topic)) Thread.sleep(20);
    }

    private static void check(User user) throws Exception {
        var record = new ProducerRecord<byte[], byte[]>(user.name, new byte[5000]);
        user.byPassword.send(record).get();
        user.byToken.send(record).get();
        try (var greedy = producer(login(user.name, "secret", false), "greedy")) {
            greedy.send(record).get();
            if (greedy.metrics().values().stream().noneMatch(m -> m.metricName().name().equals("produce-throttle-time-max") && (double) m.metricValue() > 0)) {
                throw new IllegalStateException(user.name + " is not throttled");
            }
        }
        try (Admin own = Admin.create(login(user.name, "secret", false)); Admin revoked = Admin.create(login(user.revoked))) {
            refused(TopicAuthorizationException.class, () -> own.describeTopics(List.of(user.name + "-shut")).allTopicNames().get());
            refused(SaslAuthenticationException.class, () -> revoked.listTopics().names().get());
        }
    }

    private static void refused(Class<?> with, Attempt attempt) throws Exception {
        try {
            attempt.run();
        } catch (ExecutionException e) {
            if (with.isInstance(e.getCause())) return;
            throw e;
        }
        throw new IllegalStateException("no " + with.getSimpleName());
    }

    private static Map<String, Object> login(DelegationToken token) {
        return login(token.tokenInfo().tokenId(), token.hmacAsBase64String(), true);
    }

    private static Map<String, Object> login(String name, String password, boolean token) {
        String jaas = "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\" tokenauth=%s;";
        return new HashMap<>(Map.of("bootstrap.servers", secured, "security.protocol", "SASL_SSL", "sasl.mechanism", "SCRAM-SHA-256",
            "ssl.truststore.type", "PEM", "ssl.truststore.location", authority, "sasl.jaas.config", jaas.formatted(name, password, token)));
    }

    private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings, String id) {
        settings.put("client.id", id);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }
}
