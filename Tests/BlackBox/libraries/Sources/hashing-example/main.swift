import Hashing

print(MD5.hash("hello"))  // 5d41402abc4b2a76b9719d911017c592
print(Murmur3.hash128([1, 2, 3]).0)  // 1901714139111438249
print(Token(key: "cart").value)  // 3001445099428527048
