faultline_user_tests(reading guesses hints inferences layouts jepsen_files passes refusals words)
