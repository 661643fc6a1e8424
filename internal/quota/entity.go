package quota

// Kind is what a quota limits.
type Kind int8

// The kinds, with the units of their amounts.
const (
	Produced  Kind = iota // bytes
	Fetched               // bytes
	Time                  // hundredths of a second, so that the rate is a percentage
	Mutations             // partitions made or deleted
	kinds
)

// String is the key of the quota.
func (k Kind) String() string {
	return [...]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"}[k]
}

// Limits are the quotas at one moment. Values that are equal give the same answers.
type Limits interface {
	// Of returns the quotas, by key, of an entity: a name by type, nil for the type's default.
	Of(entity map[string]*string) map[string]float64
}

// The types of entities.
const (
	userType   = "user"
	clientType = "client-id"
)

// entities are those that may have quotas for a client, in the order in which they count (QUOTA-1).
func entities(user, clientID string) []map[string]*string {
	u, c := &user, &clientID
	if clientID == "" { // Kafka takes it for no id, which has no default either
		return []map[string]*string{{userType: u}, {userType: nil}}
	}
	return []map[string]*string{
		{userType: u, clientType: c}, {userType: u, clientType: nil}, {userType: u},
		{userType: nil, clientType: c}, {userType: nil, clientType: nil}, {userType: nil},
		{clientType: c}, {clientType: nil},
	}
}

// client is a user and a client id. They are hashed, since each may have 32 KiB.
type client struct{ user, id uint64 }

// within is what an entity tells apart of a client (QUOTA-2).
func (c client) within(entity map[string]*string) client {
	if _, ok := entity[userType]; !ok {
		c.user = 0
	}
	if _, ok := entity[clientType]; !ok {
		c.id = 0
	}
	return c
}
